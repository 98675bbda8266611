package pick

import (
	"fmt"
	"io"
	"net/http"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/tracing"
)

// WithMesh receives the names of services, not the addresses of their instances.
func TestMeshFilterReceivesServiceNames(t *testing.T) {
	f := &fakeNaming{list: []model.Instance{serve(t, "blue"), serve(t, "green")}}
	s, _ := setup(t, f, checkoutChannel(0, 1))
	c := &http.Client{Transport: s.Transport(&http.Transport{}, tracing.WithMesh(func(host string) bool { return host == "order.internal" }))}
	t.Cleanup(c.CloseIdleConnections)
	for _, tt := range []struct {
		host string
		text bool
	}{{"order.internal", true}, {"order.elsewhere", false}} {
		t.Run(tt.host, func(t *testing.T) {
			req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+tt.host+":80/path", http.NoBody)
			if err != nil {
				t.Fatal(err)
			}
			res, err := c.Do(req)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = res.Body.Close() }()
			answer, err := io.ReadAll(res.Body)
			if err != nil {
				t.Fatal(err)
			}
			var color, host, text string
			_, _ = fmt.Sscan(string(answer), &color, &host, &text) // the text may be missing
			if color != "green" || host != tt.host+":80" || (text != "") != tt.text {
				t.Errorf("answer %q, want green, asked as %s, with decisions: %t", answer, tt.host, tt.text)
			}
		})
	}
}
