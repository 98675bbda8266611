package main

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// While a command waits for Nacos, it prints the address.
func TestProgressNamesSlowNacos(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out, errs bytes.Buffer
		open := func(context.Context, connect.Target) (*connect.Connection, error) {
			<-time.After(3 * time.Second)
			return &connect.Connection{Backend: store.NewMemory()}, nil
		}
		if code := cli.Run(t.Context(), cli.Environment{Out: &out, Err: &errs, Connect: open}, []string{"channel", "list"}); code != exit.OK {
			t.Errorf("exit %d", code)
		}
		if got := errs.String(); !strings.HasPrefix(got, "… waiting for Nacos at ") || strings.Count(got, "\n") != 1 {
			t.Errorf("got %q", got)
		}
	})
}

// slowReports is a Nacos that answers, and needs time for the reports.
type slowReports struct{ *store.Memory }

func (s slowReports) Agents(ctx context.Context) ([]sdk.Report, error) {
	<-time.After(3 * time.Second)
	return s.Memory.Agents(ctx)
}

func TestProgressDoesNotBlameNacosThatAnswers(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute) // the first reports have a random delay
		d.adaptConnection = func(c *connect.Connection) { c.Backend = slowReports{d.backend} }
		if _, _, log := d.run("lint"); !strings.HasPrefix(log, "… reading ") || strings.Contains(log, "Nacos") {
			t.Errorf("got %q, want progress that does not name Nacos", log)
		}
	})
}

func TestCommandsSayWhereNoProcessReports(t *testing.T) {
	const flags = " --nacos nacos:8848 --namespace live-shop --group SHOP"
	const want = `no process reports to the Nacos at nacos:8848 in the namespace "live-shop" and the group "SHOP"`
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		file := writePlanFile(t, manualPlan)
		lines := []string{"status checkout", "channel create checkout --services order", "lint", "get checkout", "plan " + file, "apply --dry-run " + file}
		empty := &testCLI{t: t, backend: store.NewMemory()}
		for _, line := range lines {
			if _, out, log := empty.run(line + flags); strings.Count(log, want) != 1 || strings.Contains(out+log, "correct a service name") {
				t.Errorf("%s: got\n%s%s\nwant once %q, and no advice on names", line, out, log, want)
			}
			if _, _, log := d.run(line + flags); strings.Contains(log, want) {
				t.Errorf("%s with processes: got\n%s", line, log)
			}
		}
	})
}
