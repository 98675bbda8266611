package connect

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// Requests to the admin API carry the temporary credentials. They come from the configuration, so
// the test reaches no cloud.
func TestAdminRequestsAreSigned(t *testing.T) {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "ALIBABA_CLOUD_") {
			t.Setenv(name, "")
		}
	}
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if h := r.Header; h.Get("ak") != "key" || h.Get("Spas-SecurityToken") != "token" || h.Get("signature") == "" || !strings.HasSuffix(h.Get("data"), "@@g@@order") {
			w.WriteHeader(http.StatusForbidden)
		}
		_, _ = io.WriteString(w, `{"code":0,"data":{}}`)
	}))
	defer srv.Close()
	api, err := Target{Nacos: nacos.Config{AccessKey: "key", SecretKey: "secret", RAM: &constant.RamConfig{SecurityToken: "token"}}}.RegistryAdmin(srv.URL)
	if err == nil {
		_, err = api.List(t.Context(), "g", "order")
	}
	if err != nil {
		t.Error(err)
	}
}
