package tracing_test

import (
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/request/hop"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// withRulesByHeader returns a channel in which the header Want chooses the colour.
func withRulesByHeader() *sdk.Channel {
	ch := activeChannel("shop", 50, "web")
	for _, color := range sdk.Colors {
		ch.Entry = append(ch.Entry, sdk.EntryRule{Name: color.String(), Color: color, When: []condition.Condition{{Attribute: "want", In: []string{color.String()}}}})
	}
	ch.Requires = ch.Needs()
	return ch
}

func TestHandlersOfBothColorsGetEqualRequests(t *testing.T) {
	for _, protocol := range []string{"http", "https", "h2"} {
		t.Run(protocol, func(t *testing.T) {
			var config *tls.Config
			if protocol != "http" {
				config = &tls.Config{ClientAuth: tls.RequireAnyClientCert, MinVersion: tls.VersionTLS12}
			}
			blue, green := newEntry(t, sdk.Blue, withRulesByHeader(), config), newEntry(t, sdk.Green, withRulesByHeader(), config)
			for _, e := range []*entry{blue, green} {
				e.EnableHTTP2 = protocol == "h2"
				e.mux.HandleFunc("/dump/", func(w http.ResponseWriter, r *http.Request) {
					r.Header.Del("Want")
					body, _ := io.ReadAll(r.Body)
					fmt.Fprintln(w, r.Proto, r.RemoteAddr, r.Host, r.RequestURI, r.Header, string(body), tracing.FromContext(r.Context()).Root())
					if r.TLS != nil {
						fmt.Fprintln(w, r.TLS.ServerName, r.TLS.PeerCertificates[0].Subject)
					}
				})
			}
			middleware := green.Config.Handler
			green.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				r.RemoteAddr = "192.0.2.1:4711" // the client may change its connection
				middleware.ServeHTTP(w, r)
			})
			if startPeers(blue, green); config != nil {
				green.Client().Transport.(*http.Transport).TLSClientConfig.Certificates = green.TLS.Certificates
			}
			for _, color := range []string{"blue", "green"} {
				green.expect(color, "GET /", "", "Want", color)
			}
			const request = "POST /dump/a%2Fb?x=1;y=%zz"
			direct := answerOf(green.send(request, strings.NewReader("body"), "Want", "green", "X-Forwarded-For", "192.0.2.7"))
			green.expect(direct, request, "body", "Want", "blue", "X-Forwarded-For", "192.0.2.7")
		})
	}
}

func TestRequestIsPassedOnOnceIfTheColorsDisagree(t *testing.T) {
	blue, green := startPeers(newEntry(t, sdk.Blue, activeChannel("shop", 0, "web"), nil), newEntry(t, sdk.Green, activeChannel("shop", 100, "web"), nil))
	green.expect("blue", "GET /", "")
	blue.expect("green", "GET /", "")
}

func TestClientCannotChooseItsColor(t *testing.T) {
	blue, green := startEntries(t, activeChannel("shop", 0, "web"), tracing.WithTrustFunc(func(r *http.Request) bool { return r.Header.Get("Trusted") != "" }))
	for _, e := range []*entry{blue, green} {
		e.expect("green", "GET /", "", tracing.Key, "#1~shop:b:17", "Baggage", tracing.Key+"=#1~shop:b:17")
		e.expect("421", "GET /", "", "Bluegreen-Hop", "e30.")
		e.expect("blue", "GET /", "", tracing.Key, "#1~shop:b:17", "Trusted", "yes")
	}
}

func TestHopStreamsInBothDirections(t *testing.T) {
	blue, green := startEntries(t, activeChannel("shop", 100, "web"))
	blue.mux.HandleFunc("POST /echo", func(w http.ResponseWriter, r *http.Request) {
		c := http.NewResponseController(w)
		for err := c.EnableFullDuplex(); err == nil; _, err = io.CopyN(w, r.Body, 1) {
			_ = c.Flush()
		}
	})
	blue.mux.HandleFunc("GET /echo", func(w http.ResponseWriter, _ *http.Request) {
		conn, _, _ := http.NewResponseController(w).Hijack()
		defer conn.Close()
		fmt.Fprint(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
		_, _ = io.Copy(conn, conn)
	})
	converse := func(to io.WriteCloser, from io.ReadCloser) {
		defer from.Close()
		defer to.Close()
		for _, want := range []byte("abc") {
			got := []byte{0}
			_, _ = to.Write([]byte{want})
			if _, err := io.ReadFull(from, got); err != nil || got[0] != want {
				t.Fatalf("got %q and %v, want %q", got, err, want)
			}
		}
	}
	body, upload := io.Pipe()
	converse(upload, green.send("POST /echo", body).Body)
	socket := green.send("GET /echo", nil, "Connection", "Upgrade", "Upgrade", "websocket").Body
	converse(socket.(io.WriteCloser), socket)
}

func TestEntryWithBrokenPeers(t *testing.T) {
	for whenEmpty, want := range map[sdk.WhenEmpty]string{sdk.UseOther: "green+body", sdk.Fail: "503"} {
		ch := activeChannel("shop", 100, "web")
		ch.WhenEmpty = whenEmpty
		blue, green := newEntry(t, sdk.Blue, ch, nil), newEntry(t, sdk.Green, ch, nil)
		blue.Config.SetKeepAlivesEnabled(false)
		green.peers = []hop.Peer{{Address: blue.self.Address, Secret: "of an earlier process"}}
		startPeers(blue, green)
		green.expect("blue", "GET /", "")
		blue.mux.HandleFunc("/crash", func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
		green.expect("502", "POST /crash", "")
		blue.Close()
		waitFor(t, func() bool { return green.tracer.Client().HasConverged("shop") })
		green.expect(want, "POST /", "+body")
	}
}

func TestDrainWaitsForTheBalancer(t *testing.T) {
	ch := activeChannel("shop", 0, "web")
	ch.Stage.Blue = sdk.Out
	blue, _ := startEntries(t, ch)
	blue.expect("green", "GET /", "")
	if got := blue.tracer.Client().Activity().Counter("shop").Starts(sdk.Blue); got != 1 {
		t.Errorf("got %d starts on the drained colour, want 1", got)
	}
}

func TestAssetsComeFromTheOtherColorWhileItServes(t *testing.T) {
	for name, c := range map[string]struct {
		blueShare           int
		greenStage          sdk.Stage
		wantBlue, wantGreen string
	}{
		"ramp":              {50, sdk.Full, "blue", "green"},
		"new code at 0 %":   {0, sdk.Full, "404", "green"},
		"new code at 100 %": {100, sdk.Registered, "blue", "green"},
		"old code is out":   {100, sdk.Out, "blue", "404"},
	} {
		t.Run(name, func(t *testing.T) {
			ch := activeChannel("shop", c.blueShare, "web")
			ch.Release.Stable, ch.Stage.Green = sdk.Green, c.greenStage
			blue, green := startEntries(t, ch)
			for color, e := range map[string]*entry{"blue": blue, "green": green} {
				e.mux.HandleFunc("/{folder}/"+color, func(w http.ResponseWriter, _ *http.Request) {
					w.Header().Set("Content-Type", "text/css")
					fmt.Fprint(w, color)
				})
			}
			for range 10 {
				green.expect(c.wantBlue, "GET /assets/blue", "")
				green.expect(c.wantGreen, "GET /assets/green", "")
				green.expect("404", "GET /assets/none", "")
			}
			if res := green.send("GET /assets/green", nil); answerOf(res) == "green" && fmt.Sprint(res.Header["Content-Type"]) != "[text/css]" {
				t.Errorf("got the headers %v", res.Header)
			}
			if c.blueShare == 100 {
				green.expect("404", "POST /assets/green", "")
				green.expect("404", "GET /other/green", "")
			}
		})
	}
}

func TestEntryAllocatesNothingBetweenReleases(t *testing.T) {
	peers := &hop.Config{Link: &hop.Link{}, IsEntry: true, Assets: []string{"/"}, Balanced: t.Context}
	handler := newTracer(t, "web", sdk.Blue, idleChannel("shop", "web")).
		Middleware(tracing.WithPeers(peers), tracing.WithVisitorCookie(http.Cookie{}))(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/", nil)
	if got := testing.AllocsPerRun(1000, func() { handler.ServeHTTP(w, r) }); got != 0 || len(w.Header()) > 0 {
		t.Errorf("got %v allocations and the headers %v, want none", got, w.Header())
	}
}
