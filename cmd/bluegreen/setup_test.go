package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The cells of the table of effects, and the names of its columns.
const (
	warns   = "warns"
	waits   = "waits"
	refuses = "refuses"
)

var moments = []string{"lint", "plan", "begin", "drain", "deployed", "open", "share", "finish", "back"}

// readEffects returns the cells of each check by moment. A test of package preflight keeps the page equal to the list.
func readEffects(t *testing.T) map[string]map[string]string {
	t.Helper()
	text, err := os.ReadFile("../../docs/reference/checks.md")
	if err != nil {
		t.Fatal(err)
	}
	table := map[string]map[string]string{}
	for line := range strings.Lines(string(text)) {
		if cells := strings.Split(line, "|"); strings.HasPrefix(line, "| `") {
			row := map[string]string{}
			for i, moment := range moments {
				row[moment] = strings.TrimSpace(cells[i+2])
			}
			table[strings.Trim(cells[1], " `")] = row
		}
	}
	return table
}

// faultyFleet has the fault that one check finds.
type faultyFleet struct {
	plan  string // replaces the lines of setupPlan with the same fields
	plant func(*testFleet)
	// needsRelease means that the fault can only arise during a release.
	needsRelease bool
	// needsShare means that the fault shows only after the new code has got traffic.
	needsShare bool
	// blocker is a part of the text with which a wait names the fault.
	blocker string
}

const setupPlan = `apiVersion: bluegreen/v1
channel: checkout
release: r1
first: blue
deploy: {manual: true}
ramp: {steps: [50], hold: 1s}
idle: true
gates: [{name: headroom, headroom: {off: true}}]
`

func planWith(t *testing.T, lines string) string {
	t.Helper()
	text := ""
	for line := range strings.Lines(setupPlan) {
		if field, _, _ := strings.Cut(line, ":"); !strings.Contains("\n"+lines, "\n"+field+":") {
			text += line
		}
	}
	return writePlanFile(t, text+lines+"\n")
}

// testFleet is a channel whose reports, registry and server a test can falsify.
type testFleet struct {
	*jobCluster
	javaRules *store.Memory
	// runningApply is set while a fault is planted during a release.
	runningApply *runningApply

	mu           sync.Mutex // guards the fields below, which a runner reads
	edits        []func(*sdk.Report)
	instances    map[string][]store.Instance // nil: no registry is configured
	unreadable   error
	lacksAbility error
	adminRefusal error
	strayBoot    string // of a copy of the green process of order in another namespace; "": there is none
}

func withFleet(t *testing.T, test func(t *testing.T, f *testFleet)) {
	t.Helper()
	withJobCluster(t, func(t *testing.T, w *jobCluster) {
		f := &testFleet{jobCluster: w, javaRules: store.NewMemory()}
		w.adaptConnection = func(c *connect.Connection) {
			c.Backend, c.DubboRules = falsifiedBackend{w.backend, f}, memoryRules{f.javaRules}
			f.set(func() {
				if instances := f.instances; instances != nil {
					c.InstancesByService = func(context.Context, []string) (map[string][]store.Instance, error) { return instances, nil }
				}
			})
		}
		test(t, f)
	})
}

func (f *testFleet) set(change func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change()
}

// edit changes the reports of a service, or of one colour as in "order/blue".
func (f *testFleet) edit(processes string, change func(*sdk.Report)) {
	f.set(func() {
		f.edits = append(f.edits, func(r *sdk.Report) {
			if id := r.Identity; id.Service == processes || id.Service+"/"+id.Color.String() == processes {
				change(r)
			}
		})
	})
}

// report adds a section to the reports of processes.
func (f *testFleet) report(processes, section, content string) {
	f.edit(processes, func(r *sdk.Report) {
		sections := map[string][]json.RawMessage{section: {json.RawMessage(content)}}
		maps.Copy(sections, r.Sections)
		r.Sections, r.Caps = sections, append(slices.Clip(r.Caps), section)
	})
}

func (f *testFleet) start(service string, color sdk.Color, version string) {
	boot := fmt.Sprintf("%s-%d", service, len(f.Clients))
	f.Start(sdk.Identity{Service: service, Color: color, Version: version, Host: boot, PID: 200, Boot: boot, Start: time.Now()})
}

type falsifiedBackend struct {
	*store.Memory
	fleet *testFleet
}

func (b falsifiedBackend) Agents(ctx context.Context) ([]sdk.Report, error) {
	reports, err := b.Memory.Agents(ctx)
	b.fleet.set(func() {
		for i := range reports {
			reports[i].Channels = slices.Clone(reports[i].Channels)
			for _, edit := range b.fleet.edits {
				edit(&reports[i])
			}
		}
		err = cmp.Or(err, b.fleet.unreadable)
	})
	return reports, err
}

func (b falsifiedBackend) AgentsIn(ctx context.Context, _ string) (strays []sdk.Report, err error) {
	reports, err := b.Agents(ctx)
	for _, r := range reports {
		if r.Identity.Service == "order" && r.Identity.Color == sdk.Green {
			if b.fleet.set(func() { r.Identity.Boot = b.fleet.strayBoot }); r.Identity.Boot != "" {
				strays = append(strays, r)
			}
		}
	}
	return strays, err
}

func (b falsifiedBackend) CheckAbilities(context.Context) (err error) {
	b.fleet.set(func() { err = b.fleet.lacksAbility })
	return err
}

func (b falsifiedBackend) CheckAdminAPI(context.Context) (err error) {
	b.fleet.set(func() { err = b.fleet.adminRefusal })
	return err
}

type memoryRules struct{ *store.Memory }

func (r memoryRules) Remove(ctx context.Context, id, old string) error {
	return r.Publish(ctx, id, "", old)
}

// runningApply is the command apply in the background.
type runningApply struct {
	stop   context.CancelFunc
	ended  chan struct{}
	code   int
	output lockedBuffer
}

type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lockedBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *lockedBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// startApply returns when the command has ended or waits for the first deployment, at the latest after ten minutes.
func (f *testFleet) startApply(file string, flags ...string) *runningApply {
	ctx, stop := context.WithCancel(f.t.Context())
	a := &runningApply{stop: stop, ended: make(chan struct{})}
	go func() {
		defer close(a.ended)
		a.code = cli.Run(ctx, cli.Environment{Out: &a.output, Err: &a.output, Connect: f.connect}, append([]string{"apply", file, "--fail-fast"}, flags...))
	}()
	f.t.Cleanup(a.end)
	f.awaitOperator(a)
	return a
}

func (a *runningApply) end() {
	a.stop()
	<-a.ended
}

// awaitOperator reports whether the release waits for an operator within ten minutes.
func (f *testFleet) awaitOperator(a *runningApply) bool {
	for range 120 {
		select {
		case <-a.ended:
			return false
		case <-time.After(5 * time.Second):
		}
		if rec := f.release(); rec != nil && rec.State.Status == record.Waiting {
			return true
		}
	}
	return false
}

func (f *testFleet) release() *record.Record {
	rec, _ := release.NewRunner(store.New(f.backend)).Get(f.t.Context(), "checkout")
	return rec
}

func (f *testFleet) effectInLint(code string) string {
	exitCode, out, errs := f.run("lint -o json")
	var found []store.Finding
	if err := json.Unmarshal([]byte(out), &found); err != nil {
		f.t.Fatalf("lint: %v\n%s%s", err, out, errs)
	}
	hasProblem := slices.ContainsFunc(found, func(x store.Finding) bool { return x.Severity == store.SeverityProblem })
	if hasProblem != (exitCode == exit.ProblemsFound) {
		f.t.Errorf("lint: got exit %d for %v", exitCode, found)
	}
	for _, finding := range found {
		if finding.Code == code {
			return map[store.Severity]string{store.SeverityProblem: refuses, store.SeverityNotice: warns}[finding.Severity]
		}
	}
	f.t.Logf("lint has found %v", found)
	return ""
}

// effectInPlan reads the text, whose first paragraph has what apply would refuse or wait for.
func (f *testFleet) effectInPlan(code, file string) string {
	_, out, errs := f.run("plan " + file)
	f.t.Logf("plan:\n%s%s", out, errs)
	first, rest, _ := strings.Cut(out, "\n\n")
	refusals, awaited, _ := strings.Cut(first, "apply would wait")
	switch mark := "[" + code + "]"; {
	case strings.HasPrefix(refusals, "apply would refuse") && strings.Contains(refusals, mark):
		return refuses
	case strings.Contains(awaited, mark):
		return waits
	case strings.Contains(rest, mark):
		return warns
	}
	return ""
}

// effectInApply ends the command, and returns what the fault has done to it. hasStopped means that the release
// has not got through the part that the test watches.
func (f *testFleet) effectInApply(a *runningApply, code, blocker string, hasStopped bool) string {
	a.end()
	out := a.output.String()
	f.t.Logf("apply: exit %d\n%s", a.code, out)
	isNamed := strings.Contains(out, "["+code+"]")
	why := out
	if rec := f.release(); rec != nil {
		why = rec.State.Why
	}
	switch {
	case hasStopped && strings.Contains(why, "["+code+"]"):
		return refuses
	case hasStopped && blocker != "" && strings.Contains(why, "waited") && strings.Contains(why, blocker):
		return waits
	case isNamed:
		return warns
	}
	return ""
}

// TestCommandsAgreeWithTheTableOfChecks plants the fault of each check before a release, and during one.
func TestCommandsAgreeWithTheTableOfChecks(t *testing.T) {
	tier.Slow(t)
	table := readEffects(t)
	for code := range faultyFleets {
		if table[code] == nil {
			t.Errorf("%s has a faulty fleet, but is not in the table", code)
		}
	}
	for code, row := range table {
		fleet, hasFleet := faultyFleets[code]
		if !hasFleet {
			t.Errorf("the check %s has no faulty fleet", code)
			continue
		}
		if !fleet.needsRelease {
			t.Run(code+"/before", func(t *testing.T) { testFaultBeforeRelease(t, code, row, fleet) })
		}
		if fleet.needsRelease || row["deployed"]+row["open"]+row["share"]+row["finish"] != "" {
			t.Run(code+"/during", func(t *testing.T) { testFaultDuringRelease(t, code, row, fleet) })
		}
	}
}

func expectEffect(t *testing.T, moment, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got the effect %q, want %q", moment, got, want)
	}
}

func testFaultBeforeRelease(t *testing.T, code string, row map[string]string, fleet faultyFleet) {
	file := planWith(t, fleet.plan)
	withFleet(t, func(t *testing.T, f *testFleet) {
		if fleet.plant != nil {
			fleet.plant(f)
		}
		time.Sleep(time.Minute)
		expectEffect(t, "lint", f.effectInLint(code), row["lint"])
		expectEffect(t, "plan", f.effectInPlan(code, file), row["plan"])
		rules, _ := f.backend.Load(t.Context(), sdk.ChannelDataID("checkout"))
		a := f.startApply(file)
		now, _ := f.backend.Load(t.Context(), sdk.ChannelDataID("checkout"))
		got := f.effectInApply(a, code, fleet.blocker, now == rules)
		expectEffect(t, "apply", got, row["begin"])
		if got == refuses && f.release() != nil {
			t.Error("apply has stored the refused release")
		}
	})
}

func testFaultDuringRelease(t *testing.T, code string, row map[string]string, fleet faultyFleet) {
	file := planWith(t, fleet.plan)
	withFleet(t, func(t *testing.T, f *testFleet) {
		a := f.startApply(file)
		f.Upgrade(sdk.Blue, "v2")
		f.runningApply = a
		fleet.plant(f)
		time.Sleep(time.Minute)
		inLint := f.effectInLint(code)
		if f.run("promote checkout"); f.awaitOperator(a) {
			f.Upgrade(sdk.Green, "v2")
			f.run("promote checkout")
			f.awaitOperator(a)
		}
		if fleet.needsShare {
			inLint = f.effectInLint(code)
		}
		expectEffect(t, "lint", inLint, row["lint"])
		want := ""
		for _, moment := range []string{"deployed", "open", "share", "drain", "finish"} { // in the order of the steps
			if want == "" || want == warns && row[moment] != "" {
				want = row[moment]
			}
		}
		expectEffect(t, "apply", f.effectInApply(a, code, fleet.blocker, f.release().State.Status == record.Failed), want)
	})
}
