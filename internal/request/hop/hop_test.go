package hop

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

func FuzzOnlyTheSecretOpensAHop(f *testing.F) {
	r := httptest.NewRequest("GET", "/", nil)
	e := newEnvelope(Ticket{Decisions: "#1~shop:b:1"}, r, time.Unix(1e9, 0))
	valid := newSigner("secret").seal(e, r)
	for _, value := range []string{valid, withoutRequest, "", ".", ";", "A" + valid, valid + "A", newSigner("other").seal(e, r)} {
		f.Add(value)
	}
	f.Fuzz(func(t *testing.T, value string) {
		if _, ok := newSigner("secret").unseal(value, r); ok != (value == valid) {
			t.Errorf("%q: got ok=%t", value, ok)
		}
	})
}

func newLink(t *testing.T) *Link {
	l, _ := NewLink(new(http.Server)) // only TLS can fail
	t.Cleanup(l.Reset)
	return l
}

// withoutRequest is signed with the secret "secret", but its signature covers neither a request nor a time.
const withoutRequest = "eyJkIjoiIiwiYSI6IjE5Mi4wLjIuMToxMjM0In0.KnQ7ThW_1OYjv9R0xdOuD8KaFrceF_w_XFepTLl7i4g"

func always(Ticket) bool { return true }

func TestSignatureCoversMethodTargetAndTime(t *testing.T) {
	const url = "http://web/a?b"
	l, sentAt := newLink(t), time.Unix(1e9, 0)
	l.Secret = "secret"
	sent := httptest.NewRequest("GET", url, nil)
	bound := newSigner(l.Secret).seal(newEnvelope(Ticket{}, sent, sentAt), sent)
	for name, c := range map[string]struct {
		sealed, method, url string
		age                 time.Duration
		want                reply
	}{
		"as signed":  {bound, "GET", url, maxAge, ""},
		"method":     {bound, "DELETE", url, 0, replySignature},
		"host":       {bound, "GET", "http://admin/a?b", 0, replySignature},
		"path":       {bound, "GET", "http://web/c?b", 0, replySignature},
		"query":      {bound, "GET", "http://web/a?c", 0, replySignature},
		"late":       {bound, "GET", url, maxAge + time.Second, replyTime},
		"early":      {bound, "GET", url, -maxAge - time.Second, replyTime},
		"no request": {withoutRequest, "GET", url, 0, replySignature},
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(c.method, c.url, nil)
		r.Header.Set(header, c.sealed)
		l.now = func() time.Time { return sentAt.Add(c.age) }
		if accepted, _ := l.Accept(w, r, always); reply(w.Header().Get(header)) != c.want || (accepted != nil) != (c.want == "") {
			t.Errorf("%s: got %d %s, want the reply %q", name, w.Code, w.Body, c.want)
		}
	}
}

func startPeer(t *testing.T, l *Link, handler http.HandlerFunc) (Peer, *memnet.Server) {
	s := memnet.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r, _ = l.Accept(w, r, always); r != nil {
			handler(w, r)
		}
	}))
	return Peer{s.Listener.Addr().String(), l.Secret}, s
}

func echo(w http.ResponseWriter, r *http.Request) { _, _ = io.Copy(w, r.Body) }

// forward sends a request that tries the first peer first.
func forward(t *testing.T, l *Link, body string, peers ...Peer) (string, Result) {
	w, user := httptest.NewRecorder(), User{Key: "ann"}
	l.affinities.remember(user, peers[0])
	result := l.Forward(t.Context(), w, httptest.NewRequest("GET", "/", strings.NewReader(body)), Delivery{Peers: peers, User: user})
	return w.Body.String(), result
}

func TestRefusalLosesNoRequest(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ahead := newLink(t)
		ahead.now = func() time.Time { return time.Now().Add(8 * time.Hour) }
		withWrongClock, _ := startPeer(t, ahead, echo)
		peer, _ := startPeer(t, newLink(t), echo)
		for name, peers := range map[string][]Peer{"clock": {withWrongClock}, "secret": {{peer.Address, "of an earlier process"}, peer}} {
			for _, body := range []string{"", "order"} {
				if got, result := forward(t, newLink(t), body, peers...); got != body || result != (Result{IsSent: true, Status: 200}) {
					t.Errorf("wrong %s: got %q and %+v, want %q", name, got, result, body)
				}
			}
		}
	})
}

func TestWrittenRequestIsNeverRepeated(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		var runs atomic.Int32
		crashLater := func(http.ResponseWriter, *http.Request) {
			if runs.Add(1) > 1 {
				Abort()
			}
		}
		first, _ := startPeer(t, newLink(t), crashLater)
		second, _ := startPeer(t, newLink(t), crashLater)
		l := newLink(t)
		forward(t, l, "", first, second) // leaves an idle connection
		if _, got := forward(t, l, "", first, second); runs.Load() != 2 || got != (Result{IsSent: true, HasPeerFailed: true}) {
			t.Errorf("got %d runs for 2 requests, and %+v", runs.Load(), got)
		}
	})
}

func TestConnectionIsReusedUntilThePeerClosesIt(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		peer, server := startPeer(t, newLink(t), echo)
		l, to := newLink(t), endpoint{Peer: peer}
		forward(t, l, "", peer)
		idle := slices.Clone(l.pool.idle[to])
		if forward(t, l, "a", peer); len(idle) != 1 || !slices.Equal(l.pool.idle[to], idle) {
			t.Fatalf("got the connections %v and then %v, want the same one", idle, l.pool.idle[to])
		}
		server.CloseClientConnections()
		if got, result := forward(t, l, "b", peer); got != "b" {
			t.Errorf("got %q and %+v, want b", got, result)
		}
		time.Sleep(maxIdleTime)
		if synctest.Wait(); l.pool.take(to) != nil {
			t.Error("got an idle connection, want that it has expired")
		}
	})
}

func TestIdleSocketIsSilentUntilThePeerClosesIt(t *testing.T) {
	peer, server := startPeer(t, newLink(t), echo)
	l := newLink(t)
	forward(t, l, "", peer)
	c := l.pool.take(endpoint{Peer: peer})
	if c == nil {
		t.Fatal("got no idle connection")
	}
	defer c.close()
	server.CloseClientConnections()
	eventually.True(t, "the close has arrived", func() bool { return !isSilent(c.socket) })
}

// This test needs real sockets: the system decides what a reset does to an unread answer.
func TestAnswerSurvivesAFailedUpload(t *testing.T) {
	peer, _ := startPeer(t, newLink(t), func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.CopyN(io.Discard, r.Body, 1<<20)
		conn, _, _ := http.NewResponseController(w).Hijack()
		fmt.Fprint(conn, "HTTP/1.1 413 Too Large\r\nContent-Length: 0\r\n\r\n")
		conn.Close()
	})
	l, film := newLink(t), make([]byte, 20<<20)
	entry := memnet.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		l.Forward(r.Context(), w, r, Delivery{Peers: []Peer{peer}})
	}))
	var uploads sync.WaitGroup
	defer uploads.Wait()
	for range 20 {
		conn, err := net.Dial("tcp", entry.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(conn, "POST / HTTP/1.1\r\nHost: web\r\nContent-Length: %d\r\n\r\n", len(film))
		uploads.Go(func() { _, _ = conn.Write(film) })
		if got, err := bufio.NewReader(conn).ReadString('\n'); !strings.Contains(got, "413") {
			t.Errorf("got %q and %v, want status 413", got, err)
		}
		conn.Close()
	}
}

func TestLackOfFilesOrPortsIsNoFailureOfThePeer(t *testing.T) {
	for cause, want := range map[error]bool{syscall.EMFILE: false, syscall.EADDRNOTAVAIL: false, syscall.ECONNREFUSED: true, os.ErrDeadlineExceeded: true} {
		if got := isUnreachable(&net.OpError{Op: "dial", Err: cause}); got != want {
			t.Errorf("%v: got %t, want %t", cause, got, want)
		}
	}
}
