package presence

import (
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/system/network"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

func TestEndpointNeedsAPortAndAPlainToken(t *testing.T) {
	for text, want := range map[string]bool{
		"4711-ABC234": true, "": false, "4711": false, "4711-": false, "65536-ABC": false, "http-ABC": false,
		"4711-A\nB": false, "4711-A B": false, "4711-" + strings.Repeat("A", maxTokenLength+1): false,
	} {
		if _, got := EndpointOf("10.0.0.1", map[string]string{MetadataKey: text}); got != want {
			t.Errorf("%q: got %t, want %t", text, got, want)
		}
	}
}

func listenAt(t *testing.T, address string) net.Listener {
	l, err := network.Listen(address)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// startProvider returns the endpoint of a provider that has lost the registry, and the number of its answers.
func startProvider(t *testing.T) (Endpoint, *atomic.Int64) {
	s, checks := Serve(listenAt(t, "10.0.0.1:0")), new(atomic.Int64)
	t.Cleanup(s.Close)
	metadata, _ := s.Add(Provider{WantsCalls: func() bool { return true }, HasLostRegistry: func() bool { return checks.Add(1) > 0 }})
	e, _ := EndpointOf("10.0.0.1", map[string]string{MetadataKey: metadata})
	return e, checks
}

func wantStateAfter(t *testing.T, d time.Duration, w *Watch, want State) {
	t.Helper()
	time.Sleep(d) // in the bubble
	synctest.Wait()
	if got := w.State(); got != want {
		t.Errorf("got state %d, want %d", got, want)
	}
}

func TestWatchesShareAConnectionAndOutlastItsLoss(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, checks := startProvider(t)
		w := NewWatcher()
		defer w.Close()
		first, second := w.Watch(e, func() {}), w.Watch(e, func() {})
		wantStateAfter(t, 0, first, Serving)
		if got := checks.Load(); got != 1 {
			t.Errorf("got %d answers, want one for both watches", got)
		}
		first.Stop()
		memnet.Current().Silence("10.0.0.1")
		wantStateAfter(t, maxSilence, second, Silent)
		wantStateAfter(t, heartbeatInterval, second, Serving)
	})
}

func TestCallerGivesUpOnASilentPort(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		defer listenAt(t, "10.0.0.1:4711").Close()
		w := NewWatcher()
		defer w.Close()
		watch := w.Watch(Endpoint{"10.0.0.1:4711", "ABC"}, func() {})
		wantStateAfter(t, 0, watch, Asked)
		wantStateAfter(t, firstAnswerTime, watch, Silent)
		wantStateAfter(t, giveUpTime+2*maxSilence, watch, Gone)
	})
}

func TestServerSaysNothingToOtherRequests(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := startProvider(t)
		for _, request := range []string{"", "GET / HTTP/1.1\r\n\r\n", requestPrefix + "OTHER\n", e.token + "\n", strings.Repeat("x", 1000)} {
			conn, err := network.Dial(t.Context(), e.address)
			if err != nil {
				t.Fatal(err)
			}
			send(conn, request)
			if got, _ := io.ReadAll(conn); len(got) > 0 {
				t.Errorf("%.30q: got %q, want a closed connection", request, got)
			}
			conn.Close()
		}
	})
}
