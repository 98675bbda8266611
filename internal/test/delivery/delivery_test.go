package delivery

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// envChild makes the test binary run the table. The table needs a process of its own, because dubbo-go cannot be
// stopped without an exit.
const envChild = "BLUEGREEN_TEST_DELIVERY"

func TestMain(m *testing.M) {
	if os.Getenv(envChild) != "" {
		os.Exit(m.Run())
	}
	leakcheck.Main(m)
}

// unsendable is an answer that protobuf refuses. The HTTP server cuts its body.
const unsendable = "\xff"

var errSoldOut = errors.New("sold out")

func answer(context.Context) (string, error) { return "ok", nil }
func fail(context.Context) (string, error)   { return "", errSoldOut }

// ledger counts what has become of requests, and of the calls that they have made.
type ledger struct{ requests, failed, left, failedCalls, canceledCalls int64 }

// request is one request of a client.
type request struct {
	leave func() // lets the client give up
	// call calls a handler in the protocol of the column, through the SDK.
	call func(context.Context, handler) error
}

// hangAfter returns a handler that calls f, and then waits until its caller gives up.
func hangAfter(f func()) handler {
	return func(ctx context.Context) (string, error) {
		f()
		<-ctx.Done()
		return "", ctx.Err()
	}
}

// startHangingCall returns when a call hangs in its handler. wait returns the error of that call.
func (r request) startHangingCall(ctx context.Context) (wait func() error) {
	hangs, ended := make(chan struct{}), make(chan error, 1)
	go func() { ended <- r.call(ctx, hangAfter(func() { close(hangs) })) }()
	<-hangs
	return func() error { return <-ended }
}

// giveUpCall cancels a call that hangs, as a timer would.
func (r request) giveUpCall(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	_ = r.call(ctx, hangAfter(cancel))
}

type row struct {
	name   string
	handle func(context.Context, request) (string, error)
	// What must count against the called service. The client's own result gives the rest of the ledger.
	failedCalls, canceledCalls int64
	except                     string // a protocol
}

func answerLate(text string) func(context.Context, request) (string, error) {
	return func(ctx context.Context, r request) (string, error) {
		_, _ = hangAfter(r.leave)(ctx)
		return text, nil
	}
}

// rowsOfServers run in the server of each protocol.
var rowsOfServers = []row{
	{name: "answers", handle: func(ctx context.Context, _ request) (string, error) { return answer(ctx) }},
	{name: "fails", handle: func(ctx context.Context, _ request) (string, error) { return fail(ctx) }},
	{name: "hangs", handle: func(ctx context.Context, r request) (string, error) { return hangAfter(r.leave)(ctx) }},
	{name: "answers after the client has left", handle: answerLate("ok")},
	{name: "answers much after the client has left", handle: answerLate(strings.Repeat("x", 100<<10))},
	{name: "answers what cannot be sent", handle: func(context.Context, request) (string, error) { return unsendable, nil }},
}

// rowsOfCallers run in the HTTP server, and make calls in each protocol.
var rowsOfCallers = []row{
	{name: "answers", handle: func(ctx context.Context, r request) (string, error) { return "ok", r.call(ctx, answer) }},
	{name: "hangs", canceledCalls: 1, handle: func(ctx context.Context, r request) (string, error) {
		return "", r.call(ctx, hangAfter(r.leave))
	}},
	{name: "hangs, and a fallback answers", canceledCalls: 1, handle: func(ctx context.Context, r request) (string, error) {
		r.giveUpCall(ctx)
		return "fallback", nil
	}},
	{name: "hangs after an earlier answer and an earlier error", failedCalls: 1, canceledCalls: 1, handle: func(ctx context.Context, r request) (string, error) {
		_, _ = r.call(ctx, answer), r.call(ctx, fail)
		r.giveUpCall(ctx)
		return "fallback", nil
	}},
	{name: "answers one call and hangs in another", canceledCalls: 1, handle: func(ctx context.Context, r request) (string, error) {
		wait := r.startHangingCall(ctx)
		_ = r.call(ctx, answer)
		r.leave()
		return "", wait()
	}},
	{name: "loses a hedge", handle: func(ctx context.Context, r request) (string, error) {
		ctx, cancel := context.WithCancel(ctx)
		wait := r.startHangingCall(ctx)
		err := r.call(ctx, answer)
		cancel()
		_ = wait()
		return "ok", err
	}},
	{name: "is cancelled by an errgroup", failedCalls: 1, handle: func(ctx context.Context, r request) (string, error) {
		group, ctx := errgroup.WithContext(ctx)
		group.Go(r.startHangingCall(ctx))
		group.Go(func() error { return r.call(ctx, fail) })
		return "", group.Wait()
	}},
	{name: "is called after the client has left", handle: func(ctx context.Context, r request) (string, error) {
		_, _ = hangAfter(r.leave)(ctx)
		return "", r.call(ctx, answer)
	}},
	{name: "answers too much", failedCalls: 1, except: overHTTP, handle: func(ctx context.Context, r request) (string, error) {
		return "", r.call(ctx, func(context.Context) (string, error) { return strings.Repeat("x", 4<<20+1), nil })
	}},
}

func TestProcessCountsWhatItsClientGot(t *testing.T) {
	if os.Getenv(envChild) == "" {
		tier.Processes(t)
		runInChild(t)
		return
	}
	s := startShop(t)
	s.counts() // begins the counting
	for _, protocol := range []string{overHTTP, overGRPC, overTriple} {
		for _, r := range rowsOfServers {
			t.Run(protocol+" server "+r.name, func(t *testing.T) { s.check(t, r, s.clients[protocol], nil) })
		}
		for _, r := range slices.DeleteFunc(slices.Clone(rowsOfCallers), func(r row) bool { return r.except == protocol }) {
			t.Run(protocol+" callee "+r.name, func(t *testing.T) { s.check(t, r, s.clients[overHTTP], s.callers[protocol]) })
		}
	}
}

func runInChild(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), must(os.Executable())(t), "-test.run=^"+t.Name()+"$", "-test.v")
	cmd.Dir = t.TempDir()
	cmd.Env = append(os.Environ(), envChild+"=1", "XDG_CACHE_HOME="+cmd.Dir, "HOME="+cmd.Dir)
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()) {
		t.Errorf("%v\n%s", err, out)
	}
}

var handlerCount atomic.Int64

// register returns the name of a new handler.
func (s *shop) register(h handler) string {
	name := strconv.FormatInt(handlerCount.Add(1), 10)
	s.handlers.Store(name, h)
	return name
}

// check sends the request of a row, and compares the counts of the process with what the client got.
func (s *shop) check(t *testing.T, row row, send, call invoker) {
	want := s.counts()
	ctx, leave := context.WithCancel(t.Context())
	defer leave()
	r := request{leave, func(ctx context.Context, h handler) error { return call(ctx, s.register(h)) }}
	err := send(ctx, s.register(func(ctx context.Context) (string, error) { return row.handle(ctx, r) }))
	switch want.requests++; {
	case ctx.Err() != nil:
		want.left++
	case err != nil:
		want.failed++
	}
	want.failedCalls += row.failedCalls
	want.canceledCalls += row.canceledCalls
	eventually.NoError(t, "the process counts the request", func() error {
		if got := s.counts(); got != want {
			return fmt.Errorf("got %+v, want %+v; the client got the error %q", got, want, fmt.Sprint(err))
		}
		return nil
	})
}

// counts reads the report of the process as the gate does.
func (s *shop) counts() (l ledger) {
	report := s.app.Client().State()
	of, _ := report.Of(channel)
	for _, stream := range must(outcome.Parse(of.Outcomes))(s.t).Streams {
		for _, in := range stream.Intervals {
			switch stream.Kind.Base() {
			case outcome.Entry:
				l.requests, l.failed = l.requests+in.Ended, l.failed+in.Failed
			case outcome.Left:
				l.left += in.Failed
			case outcome.Attempt:
				l.failedCalls += in.Failed
			case outcome.Retracted:
				l.failedCalls -= in.Failed
			case outcome.Canceled:
				l.canceledCalls += in.Failed
			}
		}
	}
	return l
}
