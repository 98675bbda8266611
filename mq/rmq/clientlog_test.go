package rmq_test

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"syscall"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/rlog"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
)

// A healthy process prints no warning of the client, but a fault is still printed. The client's
// logger is global, so the test runs in a separate process.
func TestClientIsQuiet(t *testing.T) {
	t.Parallel()
	const child = "BLUEGREEN_TEST_CLIENT_LOG"
	if os.Getenv(child) != "" {
		produceAndConsume(t)
		return
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestClientIsQuiet$")
	cmd.Env = append(os.Environ(), child+"=1")
	out, err := cmd.CombinedOutput()
	if got := regexp.MustCompile(`level=.*`).FindAll(out, -1); err != nil || len(got) != 1 || !regexp.MustCompile(`level=error.*reset`).Match(out) {
		t.Errorf("%v: got\n%s\nwant only the error of the connection that was reset", err, out)
	}
}

func produceAndConsume(t *testing.T) {
	rlog.SetLogLevel("warn")
	s, box := rocketmq.RunT(t), &ledger{}
	p := sender{rmq.Producer(app{newTracer(t, "web")}, newSender(t, s).Producer)}
	p.send(t, "", numbered("order", 20)...) // creates the topic
	a := startConsumer(t, s, box.handle)
	eventually.True(t, "all are handled", func() bool { n, _ := box.count(); return n == 20 })
	if err := a.tracer.Client().Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
	for _, cause := range []error{os.ErrDeadlineExceeded, syscall.ECONNRESET} {
		rlog.Error("conn error, close connection", map[string]any{rlog.LogKeyUnderlayError: fmt.Errorf("read tcp: %w", cause)})
	}
	rlog.SetLogLevel("fatal") // the server stops now
}
