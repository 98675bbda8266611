package attemptbody

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestRequestThatEndsItsServerCountsAsSent(t *testing.T) {
	server := httptest.NewUnstartedServer(nil)
	server.Config.Handler = http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/crash" {
			server.Listener.Close()
			panic(http.ErrAbortHandler)
		}
	})
	server.Start()
	defer server.Close()
	for _, path := range []string{"/connect", "/crash", "/later"} {
		r, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL+path, nil)
		if _, isUnsent, err := Send(server.Client().Transport, r); isUnsent != (path == "/later") || (err == nil) != (path == "/connect") {
			t.Errorf("%s: got isUnsent=%t and %v", path, isUnsent, err)
		}
	}
}
