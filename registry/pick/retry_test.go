package pick

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
)

type transportFunc func(*http.Request) (*http.Response, error)

func (f transportFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

type countedBody struct {
	io.Reader
	closes int
}

func (b *countedBody) Close() error { b.closes++; return nil }

func TestOnlyUnsentRequestsTryAnotherInstance(t *testing.T) {
	// The weight 0 makes an instance the last choice.
	for want, list := range map[string][]model.Instance{
		"refuses answers": {instance("refuses", 1, "green", 1), instance("answers", 1, "green", 0)},
		"refuses refuses": {instance("refuses", 1, "green", 1), instance("refuses", 2, "green", 0), instance("answers", 1, "blue", 1)},
		"resets":          {instance("resets", 1, "green", 1), instance("answers", 1, "green", 0)},
		"reads":           {instance("reads", 1, "green", 1), instance("answers", 1, "green", 0)},
	} {
		s, _ := setup(t, clientListing(list...), checkoutChannel(0, 1))
		var tried []string
		body := &countedBody{Reader: strings.NewReader("order")}
		_, err := s.Transport(transportFunc(func(r *http.Request) (*http.Response, error) {
			defer r.Body.Close()
			tried = append(tried, r.URL.Hostname())
			switch r.URL.Hostname() {
			case "answers":
				if got, _ := io.ReadAll(r.Body); string(got) != "order" || body.closes > 0 {
					t.Errorf("got the body %q after %d closes, want it whole and open", got, body.closes)
				}
				return &http.Response{StatusCode: http.StatusOK}, nil
			case "resets":
				return nil, &net.OpError{Op: "read", Err: syscall.ECONNRESET}
			case "reads":
				_, _ = io.ReadAll(r.Body)
			}
			return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
		})).RoundTrip(httptest.NewRequest(http.MethodPost, "http://order/", body))
		if got := strings.Join(tried, " "); got != want || body.closes != 1 || (err == nil) != strings.HasSuffix(want, "answers") {
			t.Errorf("got %q, %d closes, %v; want %q and 1 close", got, body.closes, err, want)
		}
	}
}
