package rpc_test

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/rpc"
)

// A process with an invalid identity does not start.
func TestWrongIdentityDoesNotStart(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t)
	for _, c := range []struct {
		name string
		edit func(cfg *dubbotest.Config)
		want []string
	}{
		{"unknown colour", func(cfg *dubbotest.Config) { cfg.Color = "purple" }, []string{"BLUE_GREEN_COLOR", "purple"}},
		{"two names", func(cfg *dubbotest.Config) { cfg.Service = "orders" }, []string{"conflicting service names", `"orders"`, `"order"`}},
	} {
		t.Run(c.name, func(t *testing.T) {
			cfg := w.config("order", "blue")
			c.edit(&cfg)
			n := dubbotest.Spawn(t, cfg)
			if n.ExitCode() == 0 {
				t.Error("exit code 0")
			}
			for _, want := range c.want {
				if !strings.Contains(n.Log(), want) {
					t.Errorf("log %q lacks %q", n.Log(), want)
				}
			}
			if seen := w.nacosServer.Visible("DEFAULT_GROUP", serviceOf(n)); len(seen) > 0 {
				t.Errorf("was registered: %+v", seen)
			}
		})
	}
}

func TestSecondInstall(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t)
	n := w.start("order", "blue")
	if got, want := n.InstallAgain(), rpc.ErrInstalled.Error(); got != want {
		t.Errorf("error %q, want %q", got, want)
	}
	eventually.True(t, "Verify finds the registration", func() bool { return n.Verify() == "" })
}
