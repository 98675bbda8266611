package outbound

import (
	"net/http"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
)

func TestSilentConnectionIsNotUsedAgain(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		server := memnet.NewUnstartedServer(t, http.NotFoundHandler())
		server.EnableHTTP2 = true
		server.StartTLS()
		c := Client{HTTP: server.Client()}
		c.HTTP.Timeout = eventually.Limit
		for i := range 2 {
			req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL, nil)
			if _, err := c.Do(req); err != nil {
				t.Fatalf("request %d: got %v, want an answer", i, err)
			}
			memnet.Current().Silence(server.Listener.Addr().String())
		}
	})
}
