package main

import (
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// The server counts attempts to write, so a self-test or a scope of reports counts even if it changes no content.
func TestPlanWritesNothingToNacos(t *testing.T) {
	tier.Processes(t)
	runInOwnProcess(t, testPlanWritesNothingToNacos)
}

func testPlanWritesNothingToNacos(t *testing.T) {
	srv := devstack.RunT(t)
	runUntil := func(want string, args ...string) {
		t.Helper()
		eventually.True(t, "the command prints "+want, func() bool {
			var out strings.Builder
			cli.Run(t.Context(), cli.Environment{Out: &out, Err: &out}, append(args, "--nacos", srv.Addr()))
			return strings.Contains(out.String(), want)
		})
	}
	runUntil("checkout", "channel", "create", "checkout", "--services", "order")
	runUntil("search", "channel", "create", "search", "--services", "index") // a release leaves it out of its scope
	startProcess(t, srv.Addr(), "order", sdk.Blue)
	startProcess(t, srv.Addr(), "index", sdk.Blue)
	file := writePlanFile(t, manualPlan+"config: [{dataId: shop.json, file: shop.json}]\n")
	if err := os.WriteFile(filepath.Join(filepath.Dir(file), "shop.json"), []byte(`{"discount": 2}`), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := srv.Publish("DEFAULT_GROUP", "shop.json", `{"discount": 1}`); err != nil {
		t.Fatal(err)
	}

	var lastWrite atomic.Value
	srv.Control("", func(r devstack.Request) (bool, error) {
		isReport := strings.Contains(string(r.Body), nacos.AgentPrefix)
		if r.Type == "ConfigPublishRequest" || r.Type == "ConfigRemoveRequest" || strings.HasSuffix(r.Type, "InstanceRequest") && !isReport {
			lastWrite.Store(r.Type + " " + string(r.Body))
		}
		return false, nil
	})
	runUntil("no green process of service order", "plan", file)
	runUntil("discount", "plan", file)
	if got := lastWrite.Load(); got != nil {
		t.Errorf("got %s, want no write", got)
	}
	eventually.True(t, "the server notices the self-test of lint", func() bool {
		runUntil("", "lint")
		return lastWrite.Load() != nil
	})
}
