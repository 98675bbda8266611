package tracing_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/bluegreen-go/bluegreen/internal/system/network"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// nginx answers 502 if its upload meets a reset before it has read the response.
func TestRefusedUploadIsNotResetAtOnce(t *testing.T) {
	const size = 100 << 10
	for name, head := range map[string]string{
		"HTTP/1.0":          fmt.Sprint("POST /photos HTTP/1.0\nContent-Length: ", size, "\n\n"),
		"Connection: close": fmt.Sprint("POST /photos HTTP/1.1\nHost: shop\nConnection: close\nContent-Length: ", size, "\n\n"),
		"Expect":            fmt.Sprint("POST /photos HTTP/1.1\nHost: shop\nExpect: 100-continue\nContent-Length: ", size, "\n\n"),
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				_, green := startEntries(t, activeChannel("shop", 0, "web"))
				green.mux.HandleFunc("/photos", func(w http.ResponseWriter, r *http.Request) {
					_, _ = io.Copy(io.Discard, http.MaxBytesReader(w, r.Body, 1000))
					w.WriteHeader(http.StatusRequestEntityTooLarge)
				})
				conn, err := network.Dial(t.Context(), green.Listener.Addr().String())
				if err != nil {
					t.Fatal(err)
				}
				defer conn.Close()
				half := strings.Repeat("x", size/2)
				fmt.Fprint(conn, strings.ReplaceAll(head, "\n", "\r\n")+half)
				synctest.Wait()
				if _, err := fmt.Fprint(conn, half); err != nil {
					t.Errorf("the rest of the upload got %v", err)
				}
				if answer, _ := io.ReadAll(conn); !strings.Contains(string(answer), " 413 ") {
					t.Errorf("got %q, want status 413", answer)
				}
			})
		})
	}
}

func TestAllocsOfASmallUploadThatClosesItsConnection(t *testing.T) {
	tracer := newTracer(t, "gateway", sdk.Neutral, activeChannel("order", 50, "order"))
	w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/", strings.NewReader("name=value"))
	r.Close = true
	h := tracer.Middleware()(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	wantAllocs(t, "Middleware", 3, func() { h.ServeHTTP(w, r) })
}
