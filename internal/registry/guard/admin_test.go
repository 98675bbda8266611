package guard

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// server starts a server that responds like a Nacos that requires a login.
func server(t *testing.T) (addr string, seen *[]string) {
	t.Helper()
	seen = &[]string{}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /nacos/v3/auth/user/login", func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("username") != "ann" || r.FormValue("password") != "secret" {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		_, _ = fmt.Fprint(w, `{"accessToken":"t1","tokenTtl":18000}`)
	})
	mux.HandleFunc("/nacos/v3/admin/ns/service", func(w http.ResponseWriter, r *http.Request) {
		*seen = append(*seen, r.FormValue("namespaceId")+" "+r.FormValue("groupName")+" "+r.FormValue("serviceName"))
		switch {
		case r.Header.Get("Authorization") != "Bearer t1":
			w.WriteHeader(http.StatusForbidden)
		case r.FormValue("serviceName") == "none":
			w.WriteHeader(http.StatusBadRequest)
			_, _ = fmt.Fprint(w, `{"code":21008,"message":"service not exist","data":"service not found"}`)
		default:
			_, _ = fmt.Fprint(w, `{"code":0,"data":{"clusterMap":{"DEFAULT":{},"emptied":{}}}}`)
		}
	})
	mux.HandleFunc("/nacos/v3/admin/ns/instance/list", func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.FormValue("clusterName") == "emptied":
			w.WriteHeader(http.StatusNotFound)
			_, _ = fmt.Fprint(w, `{"code":30000,"message":"server error","data":"cluster emptied is not found!"}`)
		case r.FormValue("serviceName") == "broken":
			_, _ = fmt.Fprint(w, `{"code":30001,"message":"broken"}`)
		default:
			_, _ = fmt.Fprint(w, `{"code":0,"data":[{"ip":"10.0.0.1","port":20880,"weight":2.5,"enabled":false,"healthy":true,"clusterName":"DEFAULT","metadata":{"a":"b"}}]}`)
		}
	})
	srv := httptest.NewServer(mux)
	t.Cleanup(srv.Close)
	return strings.TrimPrefix(srv.URL, "http://"), seen
}

// hangUp starts a server that closes each connection without an answer.
func hangUp(t *testing.T) string {
	srv := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	t.Cleanup(srv.Close)
	return srv.URL
}

func TestAdmin(t *testing.T) {
	addr, seen := server(t)
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	a, err := NewAdmin(AdminConfig{Addresses: []string{hangUp(t), addr}, Username: "ann", Password: "secret", Client: client})
	if err != nil {
		t.Fatal(err)
	}
	list, err := a.List(t.Context(), "", "order")
	if err != nil || len(list) != 1 {
		t.Fatalf("got %+v, %v, want one instance, after a login at the second address", list, err)
	}
	if i := list[0]; i.Address() != "10.0.0.1:20880" || i.Weight != 2.5 || i.Enabled || !i.Healthy || i.Metadata["a"] != "b" {
		t.Errorf("got %+v", i)
	}
	if got := (*seen)[0]; got != "public DEFAULT_GROUP order" {
		t.Errorf("asked for %q", got)
	}
	if list, err := a.List(t.Context(), "", "none"); err != nil || len(list) != 0 {
		t.Errorf("a service that is not there: %v, %v, want nothing", list, err)
	}
	if _, err := a.List(t.Context(), "", "broken"); err == nil || !strings.Contains(err.Error(), "30001") {
		t.Errorf("an error in the body: %v", err)
	}
	if err := a.Edit(t.Context(), "", "order", Edit{}); err == nil || !strings.Contains(err.Error(), "no such API; check the address") {
		t.Errorf("an API that is not there: %v", err)
	}
	wrong, err := NewAdmin(AdminConfig{Addresses: []string{addr}, Username: "ann", Password: "no", Client: client})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := wrong.List(t.Context(), "", "order"); err == nil || !strings.Contains(err.Error(), "login as user ann failed: status 403") {
		t.Errorf("a wrong password: %v", err)
	}
}

func TestNewAdminErrors(t *testing.T) {
	for _, c := range []struct {
		addresses []string
		want      string
	}{
		{nil, "guard: no Nacos address is configured"},
		{[]string{"http://"}, `guard: address "http://" has no host; use host:port or a URL`},
		{[]string{"nacos:8848", "nacos:port"}, `guard: address "http://nacos:port": parse "http://nacos:port": invalid port ":port" after host`},
	} {
		if _, err := NewAdmin(AdminConfig{Addresses: c.addresses}); err == nil || err.Error() != c.want {
			t.Errorf("%q: got error %v, want %s", c.addresses, err, c.want)
		}
	}
	a, err := NewAdmin(AdminConfig{Addresses: []string{"nacos:8848", "https://nacos/ctx/"}})
	if err != nil || a.cfg.Addresses[0] != "http://nacos:8848/nacos" || a.cfg.Addresses[1] != "https://nacos/ctx" {
		t.Errorf("got %v, %v", a.cfg.Addresses, err)
	}
}
