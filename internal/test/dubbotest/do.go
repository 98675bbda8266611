package dubbotest

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/rpc"
	"github.com/bluegreen-go/bluegreen/sdk/health"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// execute executes one command.
func (n *node) execute(c command) answer {
	a := answer{ID: c.ID}
	switch {
	case c.Op == "call":
		n.makeCalls(c, &a)
	case c.Op == "load" || c.Op == "usage" || c.Op == "follow" || c.Op == "held":
		a.setError(n.executeMeasurement(c, &a))
	case c.Op == "stream":
		n.stream = startStream(n, c)
	case c.Op == "streamed":
		n.stream.copyTotals(&a)
	case c.Op == "unstream":
		n.stream.stop()
		n.stream.copyTotals(&a)
	case c.Op == "open":
		n.openStreams(c, &a)
	case c.Op == "say" || c.Op == "hang":
		n.sendOrCloseStreams(c, &a)
	case c.Op == "release":
		n.openGate(&a)
	case c.Op == "gated":
		a.CallsAtGate = n.stepState.countCallsAtGate()
	case n.sdk == nil:
		a.Error = "plain node"
	default:
		n.executeSDKCommand(c, &a)
	}
	return a
}

// executeSDKCommand executes the commands that need the SDK.
func (n *node) executeSDKCommand(c command, a *answer) {
	switch c.Op {
	case "state":
		s := n.sdk.State()
		a.State = &s
		return
	case "ready":
		if isReady, why := health.Ready(n.sdk); !isReady {
			a.Error = why
		}
		return
	case "counts":
		s := n.tracer.Counters().Snapshot()
		a.Counts = &s
		return
	}
	switch c.Op {
	case "naming":
		s := n.installed.Naming()[0].Status()
		a.Naming = &s
	case "verify":
		a.setError(n.installed.Verify())
	case "install":
		_, err := rpc.Install(n.tracer, []rpc.Registry{n.registry()})
		a.setError(err)
	default:
		a.Error = "unknown command " + strconv.Quote(c.Op)
	}
}

func (a *answer) setError(err error) {
	if err != nil {
		a.Error = err.Error()
	}
}

func (a *answer) count(reply string, err error) {
	if err != nil {
		a.Errors[err.Error()]++
		return
	}
	a.Replies[reply]++
}

// callStream is a number of callers that send calls all the time.
type callStream struct {
	done    chan struct{}
	wg      sync.WaitGroup
	mu      sync.Mutex
	results answer
}

// streamPause is the pause of each caller between two calls, so that the stream leaves CPU time for
// other processes.
const streamPause = 10 * time.Millisecond

func startStream(n *node, c command) *callStream {
	s := &callStream{done: make(chan struct{}), results: answer{Replies: map[string]int{}, Errors: map[string]int{}}}
	for range max(1, c.Parallel) {
		s.wg.Go(func() {
			for {
				reply, err := n.call(context.Background(), c.Iface, c.Arg)
				s.mu.Lock()
				s.results.count(reply, err)
				s.mu.Unlock()
				select {
				case <-s.done:
					return
				case <-time.After(max(streamPause, n.cfg.StreamPause)):
				}
			}
		})
	}
	return s
}

func (s *callStream) stop() {
	close(s.done)
	s.wg.Wait()
}

func (s *callStream) copyTotals(a *answer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	a.Replies, a.Errors = map[string]int{}, map[string]int{}
	maps.Copy(a.Replies, s.results.Replies)
	maps.Copy(a.Errors, s.results.Errors)
}

// serveHTTP serves the node's calls over HTTP. The form values "iface" and "arg" select the call.
func (n *node) serveHTTP() error {
	l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(n.cfg.HTTPPort)))
	if err != nil {
		return err
	}
	var opts []tracing.MiddlewareOption
	if n.cfg.TrustHTTP {
		opts = append(opts, tracing.WithTrust())
	}
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		reply, err := n.call(r.Context(), r.FormValue("iface"), r.FormValue("arg"))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		w.Header().Set("Content-Type", "text/plain")
		_, _ = io.WriteString(w, reply) //nolint:gosec // plain text, to the test that asked
	})
	srv := &http.Server{Handler: n.tracer.Middleware(opts...)(handler), ReadHeaderTimeout: 10 * time.Second}
	go func() {
		if err := srv.Serve(l); err != nil {
			fmt.Fprintln(os.Stderr, "edge:", err)
		}
	}()
	return nil
}
