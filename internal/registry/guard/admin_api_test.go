package guard

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
)

// startNacos2 starts a server that responds like a Nacos 2 that requires a login. It records the paths that it lacks.
func startNacos2(t *testing.T) (address string, unknownPaths *[]string) {
	unknownPaths = &[]string{}
	answers := map[string]string{
		"GET /nacos/v1/ns/catalog/service G@@order ":       `{"service":{},"clusters":[{"name":"west"},{"name":"emptied"},{"name":"east"}]}`,
		"GET /nacos/v1/ns/catalog/instances G@@order east": `{"list":[{"ip":"192.0.2.1","port":1,"enabled":false}],"count":1}`,
		"GET /nacos/v1/ns/catalog/instances G@@order west": `{"list":[{"ip":"192.0.2.2","port":2,"enabled":true}],"count":1}`,
		"PUT /nacos/v1/ns/instance G@@order east":          "ok",
		"PUT /nacos/v1/ns/instance G@@order west":          "<html>a proxy</html>",
	}
	mux := http.NewServeMux()
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		*unknownPaths = append(*unknownPaths, r.URL.Path)
		http.NotFound(w, r)
	})
	mux.HandleFunc("POST /nacos/v1/auth/users/login", func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprint(w, `{"accessToken":"t1"}`) })
	mux.HandleFunc("/nacos/v1/ns/", func(w http.ResponseWriter, r *http.Request) {
		service, cluster := r.FormValue("serviceName"), r.FormValue("clusterName")
		switch answer := answers[r.Method+" "+r.URL.Path+" "+service+" "+cluster]; {
		case r.Header.Get("Authorization") != "Bearer t1":
			http.Error(w, "user not found!", http.StatusForbidden)
		case answer != "":
			_, _ = fmt.Fprint(w, answer)
		case cluster != "":
			http.Error(w, "cluster emptied is not found!", http.StatusNotFound)
		default:
			http.Error(w, "caused: service G@@none is not found!;", http.StatusInternalServerError)
		}
	})
	srv := httptest.NewServer(mux)
	t.Cleanup(srv.Close)
	return srv.URL, unknownPaths
}

func TestAdminOnNacos2(t *testing.T) {
	address, unknownPaths := startNacos2(t)
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	a, err := NewAdmin(AdminConfig{Addresses: []string{address}, Username: "ann", Password: "secret", Client: client})
	if err != nil {
		t.Fatal(err)
	}
	list, err := a.List(t.Context(), "G", "order")
	if err != nil || len(list) != 2 || list[0].Address() != "192.0.2.1:1" || list[0].Enabled || !list[1].Enabled {
		t.Errorf("got %+v, %v, want the disabled instance of east and the enabled one of west", list, err)
	}
	if list, err := a.List(t.Context(), "G", "none"); err != nil || len(list) != 0 {
		t.Errorf("a missing service: got %v, %v, want nothing", list, err)
	}
	if err := a.Edit(t.Context(), "G", "order", Edit{Cluster: "east"}); err != nil {
		t.Error(err)
	}
	if err := a.Edit(t.Context(), "G", "order", Edit{Cluster: "west"}); err == nil {
		t.Error("an edit without a confirmation: got no error")
	}
	if want := []string{"/nacos/v3/admin/ns/service"}; !slices.Equal(*unknownPaths, want) {
		t.Errorf("got the requests %q for Nacos 3, want %q", *unknownPaths, want)
	}
}
