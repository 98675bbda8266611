package panel

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
)

func TestProbesNeedNoLoginAndRevealNothing(t *testing.T) {
	withTokens, _ := newTokens(t)
	for name, opts := range map[string][]Option{"with tokens": {withTokens}, "for local users only": nil} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				e := newTestPanel(t, opts...)
				probe := func(path string, status int, body string) {
					t.Helper()
					got := httptest.NewRecorder() // the request comes from another machine
					e.panel.ServeHTTP(got, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://pod.example:8850"+path, nil))
					if got.Code != status || got.Body.String() != body {
						t.Fatalf("%s: got %d %q, want %d %q", path, got.Code, got.Body, status, body)
					}
				}
				e.memory.SetError(errors.New("Nacos is unavailable"))
				for range 400 { // more than the rate limit allows
					probe("/healthz", http.StatusOK, "ok\n")
					probe("/readyz", http.StatusOK, "ok\n")
				}
				e.panel.Close()
				probe("/healthz", http.StatusOK, "ok\n")
				probe("/readyz", http.StatusServiceUnavailable, "shutting down\n")
			})
		})
	}
}
