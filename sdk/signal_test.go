package sdk

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// The child calls Run outside of main and never returns, like "go Serve(); select {}".
func TestSignalEndsAProgramThatIgnoresRun(t *testing.T) {
	tier.Processes(t)
	if os.Getenv("SIGNAL_TEST_CHILD") != "" {
		c, early := newRealTimeClient(t), make(chan os.Signal, 1)
		signal.Notify(early, syscall.SIGTERM) // until Run listens
		go func() { _ = c.Run(context.Background(), time.Second) }()
		self, _ := os.FindProcess(os.Getpid())
		eventually.True(t, "the client stops", func() bool {
			_ = self.Signal(syscall.SIGTERM)
			<-early
			return c.State().Leaving
		})
		signal.Stop(early)
		eventually.True(t, "the process ends", func() bool { return false })
	}
	t.Parallel()
	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), "SIGNAL_TEST_CHILD=1")
	if out, err := child.CombinedOutput(); fmt.Sprint(err) != "signal: terminated" {
		t.Errorf("got %v, want an end by the signal\n%s", err, out)
	}
}

func TestProcessNotesItsReadinessWithoutAProbe(t *testing.T) {
	withClient(t, func(t *testing.T, w *testClient) {
		admission := w.client.process.Readiness.NewAdmission()
		admission.Postpone()
		w.client.probeUntilReady(t.Context())
		if !admission.HasServed() {
			t.Error("the process does not count as one that has served")
		}
	})
}
