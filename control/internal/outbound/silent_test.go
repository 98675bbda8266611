package outbound

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/silent"
)

func TestSilentConnectionIsNotUsedAgain(t *testing.T) {
	l := silent.Listen(t)
	server := &httptest.Server{Listener: l, EnableHTTP2: true, Config: &http.Server{Handler: http.NotFoundHandler()}}
	server.StartTLS()
	defer server.Close()
	c := Client{HTTP: server.Client()}
	c.HTTP.Timeout = eventually.Limit
	for i := range 2 {
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL, nil)
		if _, err := c.Do(req); err != nil {
			t.Fatalf("request %d: got %v, want an answer", i, err)
		}
		l.Silence()
	}
}
