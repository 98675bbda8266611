package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/jobstatus"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// testCLI runs the commands of an operator against services in memory, on a fake clock.
type testCLI struct {
	*sdktest.Cluster

	t          *testing.T
	backend    *store.Memory
	jobs       jobstatus.Coordinator
	liveColors map[string][]sdk.Color // live colours by service; nil: both
	// adaptConnection changes each new connection; it may be nil.
	adaptConnection func(*connect.Connection)
}

func withCLI(t *testing.T, f func(t *testing.T, d *testCLI)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		d := &testCLI{t: t, backend: store.NewMemory()}
		d.Cluster = sdktest.NewCluster(t, d.backend)
		for i, who := range []sdk.Identity{
			{Service: "order", Color: sdk.Blue}, {Service: "order", Color: sdk.Green},
			{Service: "payment", Color: sdk.Blue}, {Service: "payment", Color: sdk.Green}, {Service: "gateway"},
		} {
			who.Host, who.PID, who.Boot, who.Version = "host", 100+i, fmt.Sprintf("boot%d", i), "v1"
			d.Start(who)
		}
		f(t, d)
	})
}

func (d *testCLI) connect(context.Context, connect.Target) (*connect.Connection, error) {
	c := &connect.Connection{Backend: d.backend, Instances: d.instances, Jobs: d.jobs}
	if d.adaptConnection != nil {
		d.adaptConnection(c)
	}
	return c, nil
}

func (d *testCLI) instances(_ context.Context, service string) ([]status.Instance, error) {
	colors, ok := d.liveColors[service]
	if !ok {
		colors = sdk.Colors[:]
	}
	var list []status.Instance
	for i, c := range colors {
		list = append(list, status.Instance{Address: fmt.Sprintf("10.0.0.%d:20000", i+1), Color: c, Weight: 100, Record: service, Announced: true})
	}
	return list, nil
}

// run runs a command line.
func (d *testCLI) run(line string) (code int, stdout, stderr string) {
	var out, errs bytes.Buffer
	code = cli.Run(d.t.Context(), cli.Environment{Out: &out, Err: &errs, Connect: d.connect}, append(strings.Fields(line), "--by", "ann@desk"))
	return code, out.String(), errs.String()
}

// mustRun runs a command line that must succeed, and returns its output.
func (d *testCLI) mustRun(line string) string {
	d.t.Helper()
	code, stdout, stderr := d.run(line)
	if code != exit.OK {
		d.t.Fatalf("bluegreen %s: exit %d\n%s%s", line, code, stdout, stderr)
	}
	return stdout
}

// expectExit runs a command line and checks its exit code and output.
func (d *testCLI) expectExit(line string, want int, words ...string) {
	d.t.Helper()
	code, stdout, stderr := d.run(line)
	if code != want {
		d.t.Errorf("bluegreen %s: exit %d, want %d\n%s%s", line, code, want, stdout, stderr)
	}
	for _, w := range words {
		if !strings.Contains(stdout+stderr, w) {
			d.t.Errorf("bluegreen %s: want %q in\n%s%s", line, w, stdout, stderr)
		}
	}
}

// TestManualRelease executes the commands of the release in the documentation.
func TestManualRelease(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		for _, line := range []string{
			"channel create checkout --services order,payment", "lint", "get checkout",
			"settings --jitter-max 1s",
			"activate checkout --release 2026-11-21-a --stable green",
			"close checkout blue", "wait checkout blue --drained",
			"open checkout blue", "share checkout blue=1 green=99", "share checkout 1:0", "promote checkout blue",
			"close checkout green --note ticket-7", "wait checkout green --drained",
			"open checkout green", "share checkout blue=1 green=1", "promote checkout green",
			"wait checkout", "finish checkout", "lint",
		} {
			d.mustRun(line)
		}
		list := d.mustRun("channel list")
		if !regexp.MustCompile(`(?m)^checkout +\d+ +idle +- +- +2026-11-21-a +order, payment$`).MatchString(list) {
			t.Errorf("got list\n%s", list)
		}
		history := d.mustRun("history checkout")
		for _, want := range []string{"ann@desk", "activate", "99% full", "close green: consumer groups and jobs moved: ticket-7", "finish: idle"} {
			if !strings.Contains(history, want) {
				t.Errorf("want %q in history\n%s", want, history)
			}
		}
		if got := d.mustRun("history checkout --revision 1"); !strings.Contains(got, "revision: 1\n") {
			t.Errorf("got document %s", got)
		}
		if got := d.mustRun("settings"); got != "jitter-max  1s\n" {
			t.Errorf("got settings %q", got)
		}
		d.mustRun("channel delete checkout")
		if got := d.mustRun("channel list -o json"); strings.TrimSpace(got) != "[]" {
			t.Errorf("got %s after the delete", got)
		}
	})
}

func TestOutputMatchesGoldenFiles(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		d.mustRun("settings --jitter-max 0s")
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		d.mustRun("activate checkout --release r1 --stable green")
		checkGolden(t, "get-active", d.mustRun("get checkout"))
		checkGolden(t, "close", d.mustRun("close checkout blue"))
		checkGolden(t, "explain", d.mustRun("explain checkout --from gateway --text #7~checkout:b:2"))
		d.Clients["boot2"].Activity().Counter("checkout").Begin(sdk.Blue)
		<-time.After(time.Minute)
		checkGolden(t, "get-revoked", d.mustRun("get checkout"))
		d.expectExit("wait checkout blue --drained --timeout 20s", exit.Blocked, "payment/blue host:102 [boot2] busy")
		d.expectExit("lint", exit.ProblemsFound, "colour blue was drained, but has started new work")
		d.Clients["boot2"].Activity().Counter("checkout").End(sdk.Blue)
	})
}

var (
	reportNumberPattern = regexp.MustCompile(`#\d+\b`)
	quietTimePattern    = regexp.MustCompile(`quiet for [\d.]+m?s`)
	clockTimePattern    = regexp.MustCompile(`\d\d:\d\d:\d\d`)
)

// checkGolden compares the text with a file. With UPDATE_GOLDEN=1 it writes the file.
func checkGolden(t *testing.T, name, got string) {
	t.Helper()
	path := filepath.Join("testdata", name+".golden")
	got = reportNumberPattern.ReplaceAllString(got, "#N") // depends on random delays
	got = quietTimePattern.ReplaceAllString(got, "quiet for Ns")
	got = clockTimePattern.ReplaceAllString(got, "hh:mm:ss") // also depend on random delays
	if os.Getenv("UPDATE_GOLDEN") != "" {
		if err := os.MkdirAll("testdata", 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("%s: got\n%s\nwant\n%s", path, got, want)
	}
}

func TestExitCodes(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		d.mustRun("channel create billing --services payment")
		d.expectExit("nonsense", exit.Usage, `"nonsense"`)
		d.expectExit("channel nonsense", exit.Usage, `"nonsense"`)
		d.expectExit("get checkout -o xml", exit.Usage, "xml")
		d.expectExit("channel set checkout", exit.Usage, "--services")
		d.expectExit("channel set nothing --services order", exit.Failed, "nothing")
		d.expectExit("open checkout", exit.Usage, "COLOUR is missing")
		d.expectExit("open checkout red", exit.Usage, `"red"`)
		d.expectExit("share checkout blue=1", exit.Usage, "both shares")
		d.expectExit("share checkout blue=1 blue=2", exit.Usage, "each colour once")
		d.expectExit("get checkout --nonsense", exit.Usage, "nonsense")
		d.expectExit("wait checkout blue", exit.Usage, "--drained")
		d.expectExit("activate checkout --replicas order", exit.Usage, "--replicas")
		d.expectExit("explain checkout --text nonsense", exit.Usage, "--text")
		d.expectExit("get nowhere", exit.Failed, "channel nowhere: no such channel")
		d.expectExit("channel create checkout --services a", exit.Failed, "exists")
		d.expectExit("open checkout blue", exit.Refused, "activate it first")
		d.mustRun("activate checkout")
		d.expectExit("activate billing", exit.Refused, "payment is claimed by channel checkout", "wait until its release is over")
		d.expectExit("wait checkout blue --drained", exit.NotDrained, "blue is full")
		d.expectExit("channel delete checkout", exit.Refused, "finish it first")
		d.backend.RemoveAgent("boot0")
		d.expectExit("close checkout blue --timeout 5s", exit.Blocked, "order/blue short 0 of 1")
		d.Stop("boot0")
		d.expectExit("share checkout blue=1 green=3 --timeout 5s", exit.Blocked, "order/blue", "active  blue 25% full, green 75% full\n")
		d.backend.SetError(fmt.Errorf("no route"))
		d.expectExit("get checkout", exit.Failed, "no route")
		d.expectExit("lint", exit.Failed, "no route")
	})
}

func TestJSONOutput(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		d.mustRun("activate checkout")
		parse := func(line string, into any) {
			t.Helper()
			if err := json.Unmarshal([]byte(d.mustRun(line)), into); err != nil {
				t.Fatalf("%s: %v", line, err)
			}
		}
		var cert store.Certificate
		parse("close checkout blue -o json", &cert)
		if !cert.Drained || cert.Color != sdk.Blue || len(cert.Roster) != 5 {
			t.Errorf("got %+v", cert)
		}
		var st store.Status
		parse("get checkout -o json", &st)
		if st.Channel.Name != "checkout" || len(st.Processes) != 4 || st.Others != 1 || len(st.Certificates) != 1 {
			t.Errorf("got %+v", st)
		}
		var found []store.Finding
		parse("lint -o json", &found)
		var why []status.Explanation
		parse("explain --to order --seed 3 -o json", &why)
		if len(why) != 1 || why[0].Decision.Color != sdk.Green || why[0].Service != "order" || len(why[0].Instances) != 2 {
			t.Errorf("got %+v", why)
		}
		code, stdout, _ := d.run("promote checkout blue -o json")
		var failure struct {
			Error string
			Exit  int
		}
		if err := json.Unmarshal([]byte(stdout), &failure); err != nil || code != exit.Refused || failure.Exit != exit.Refused || failure.Error == "" {
			t.Errorf("got %d %q, %v", code, stdout, err)
		}
	})
}

// explain returns the same decisions as the SDK, with the rules of a live caller.
func TestExplain(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		d.mustRun("activate checkout")
		tests := []struct {
			line string
			want []string
		}{
			{"--from order/blue --to payment --text #1~checkout:g:2", []string{"order (blue)", "blue (arrived, channel checkout"}},
			{"--from order/Blue --to payment --text #1~checkout:g:2", []string{"order (blue)"}},
			{"--from gateway --to payment --text #1~checkout:g:2", []string{"host:104 [boot4]", "green (carried, channel checkout, revision 2)"}},
			{"--to stock", []string{"a new request from outside", "in no active channel", "any instance"}},
			{"--to order", []string{"as for a new request with seed 0", "(carried, channel checkout"}},
		}
		for _, tt := range tests {
			got := d.mustRun("explain " + tt.line)
			for _, want := range tt.want {
				if !strings.Contains(got, want) {
					t.Errorf("explain %s: want %q in\n%s", tt.line, want, got)
				}
			}
		}
		d.liveColors = map[string][]sdk.Color{"payment": {sdk.Green}}
		if got := d.mustRun("explain --from gateway --to payment --text #1~checkout:b:2"); !strings.Contains(got, "green: CROSSING, the request was assigned to blue (corrected") {
			t.Errorf("got %s", got)
		}
		d.expectExit("explain --from nobody --to payment", exit.Failed, `no process of service "nobody"`)
		d.expectExit("explain --from gatewy --to payment", exit.Failed, `no process of service "gatewy" sends reports; did you mean gateway?`)
		d.liveColors = map[string][]sdk.Color{"paymnet": {}}
		d.expectExit("explain --to paymnet", exit.OK, `warning: --to: service "paymnet" is in no channel and has no process yet; did you mean payment?`)
		d.liveColors = nil
		d.expectExit("explain", exit.Usage, "specify CHANNEL")
		// For a caller that is behind, explain uses the rules that the caller has.
		r := d.Clients["boot4"].State()
		d.mustRun("share checkout 1:3")
		d.backend.PutAgent(r)
		if got := d.mustRun("explain --from gateway --to payment"); !strings.Contains(got, "has revision 2; the published revision is 3") || !strings.Contains(got, "blue 50% full") {
			t.Errorf("got %s", got)
		}
	})
}

func TestGetWatch(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		ctx, cancel := context.WithCancel(t.Context())
		var out bytes.Buffer
		done := make(chan int)
		go func() {
			done <- cli.Run(ctx, cli.Environment{Out: &out, Err: &out, Connect: d.connect}, []string{"get", "checkout", "--watch"})
		}()
		<-time.After(5 * time.Second)
		d.mustRun("activate checkout")
		<-time.After(5 * time.Second)
		cancel()
		if code := <-done; code != exit.OK {
			t.Errorf("exit %d", code)
		}
		if got := out.String(); !strings.Contains(got, "checkout: idle, revision 1; converged ") || !strings.Contains(got, "checkout: active, revision 2; blue 50% full, green 50% full; converged 5 of 5\n") {
			t.Errorf("got %s", got)
		}
	})
}

// wait --watch ends when the certificate is revoked.
func TestWaitDrainedWatch(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		d.mustRun("activate checkout")
		d.mustRun("close checkout blue")
		go func() {
			<-time.After(time.Minute)
			c := d.Clients["boot0"].Activity().Counter("checkout")
			c.Begin(sdk.Blue)
			c.End(sdk.Blue)
		}()
		d.expectExit("wait checkout blue --drained --watch", exit.NotDrained, "drained: safe to restart", "ALARM", "order/blue host:100 [boot0] started 1 blue requests")
	})
}

func TestLintFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "checkout.yaml")
	if err := os.WriteFile(path, []byte("apiVersion: bluegreen/v1\nchannel: checkout\nrevision: 1\nstat: idle\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	if code := cli.Run(t.Context(), cli.Environment{Out: &out, Err: &out}, []string{"lint", "-f", path}); code != exit.ProblemsFound || !strings.Contains(out.String(), "stat") {
		t.Errorf("exit %d: %s", code, out.String())
	}
}

func TestVersionAsCommandAndAsFlag(t *testing.T) {
	for _, line := range []string{"version", "--version"} {
		if code, out := runCommandLine(t, line); code != exit.OK || !strings.HasPrefix(out, "bluegreen ") || strings.Count(out, "\n") != 1 {
			t.Errorf("%s: exit %d: %s", line, code, out)
		}
	}
}
