package differences

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const channel = "checkout"

// planText waits for the test after the first share, after promote, and nowhere else.
const planText = `apiVersion: bluegreen/v1
channel: checkout
release: %s
first: blue
deploy: {command: none}
ramp: {steps: [50], manual: true}
verify: {manual: true}
gates:
  - {name: headroom, headroom: {off: true}}
  - {name: split, split: {off: true}}
  - {name: health, health: {off: true}}
%s
`

// fleet is the processes of a case, with their load and their ledger.
type fleet interface {
	// deploy replaces the processes of a colour.
	deploy(color sdk.Color, version string)
	startLoad()
	// migrate gives all subscriptions their coloured groups.
	migrate()
	// awaitServed blocks until more requests have reached the version.
	awaitServed(version string)
	// verify checks the ledger at a time at which both colours run the version.
	verify(version string)
}

// drainedColors knows which colours have a certificate. Its methods may be called concurrently.
type drainedColors struct {
	mu        sync.Mutex
	isDrained sdk.PerColor[bool]
}

func (d *drainedColors) observe(e store.Event) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch e := e.(type) {
	case store.Certified:
		d.isDrained = d.isDrained.With(e.Certificate.Color, true)
	case store.Published:
		for _, c := range sdk.Colors {
			d.isDrained = d.isDrained.With(c, d.isDrained.Of(c) && e.Stage.Of(c) == sdk.Out)
		}
	}
}

func (d *drainedColors) contains(color sdk.Color) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.isDrained.Of(color)
}

// scenario plays the operator of one case.
type scenario struct {
	t             *testing.T
	testCase      *Case
	store         *store.Store
	runner        *run.Runner
	fleet         fleet
	drainedColors drainedColors
	// stopLoad must run before the processes stop; nil if the load ends with them.
	stopLoad func()

	deployments chan run.Deployment // the test's goroutine executes them
	deployDone  chan struct{}
}

// Run runs a case. nameServer is that of a RocketMQ whose broker accepts SQL selectors.
func Run(t *testing.T, c Case, nameServer string) {
	s := &scenario{t: t, testCase: &c, deployments: make(chan run.Deployment), deployDone: make(chan struct{})}
	if len(c.Old.Services) > 0 {
		s.fleet = newDubboFleet(s)
	} else {
		s.fleet = newSimulatedFleet(s, nameServer)
	}
	defer func() {
		if s.stopLoad != nil {
			s.stopLoad()
		}
	}()
	s.prepare()

	s.beginRelease("r1", true)
	s.abort()
	s.submitInput(run.Retry, run.Waiting)
	s.submitInput(run.Continue, run.Waiting)
	s.abort() // after promote
	s.submitInput(run.Retry, run.Waiting)
	s.submitInput(run.Continue, run.Waiting)
	s.submitInput(run.Continue, run.Completed)
	s.verify(newVersion)

	s.submitInput(run.Rollback, run.GivenUp)
	s.verify(oldVersion)

	s.beginRelease("r2", false)
	s.abort()
	s.submitInput(run.GiveUp, run.GivenUp)
	s.verify(oldVersion)
}

// connectOperator creates the operator's side.
func (s *scenario) connectOperator(backend store.Backend) {
	const poll = 50 * time.Millisecond
	s.store = store.New(backend, store.WithPoll(poll), store.WithSettle(0), store.WithQuiet(0), store.WithObserver(s.drainedColors.observe),
		store.WithObserver(func(e store.Event) {
			if w, ok := e.(store.Warned); ok && !strings.Contains(w.Text, "backlog") { // each open says that
				s.t.Errorf("warning: %s", w)
			}
		}))
	s.runner = run.NewRunner(s.store)
	s.must(s.store.SetJitter(s.t.Context(), time.Millisecond))
}

func (s *scenario) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *scenario) prepare() {
	_, err := s.store.Create(s.t.Context(), channel, s.testCase.Old.services())
	s.must(err)
	for _, c := range sdk.Colors {
		s.fleet.deploy(c, oldVersion)
	}
	if s.testCase.IsMigrated {
		s.fleet.migrate()
	}
	s.fleet.startLoad()
	s.fleet.awaitServed(oldVersion)
}

// Deploy implements [run.Deployer].
func (s *scenario) Deploy(_ context.Context, d run.Deployment) error {
	s.deployments <- d
	<-s.deployDone
	return nil
}

// beginRelease runs a release until its new code has half of the requests.
func (s *scenario) beginRelease(name string, isFirst bool) {
	s.t.Helper()
	_, err := s.runner.Begin(s.t.Context(), fmt.Sprintf(planText, name, s.testCase.Plan))
	s.must(err)
	if isFirst && s.testCase.NeedsMigration {
		if why := s.runUntilStatus(run.Failed).State.Why; !strings.Contains(why, "blue cannot get traffic") || !strings.Contains(why, "bluegreen mq commit checkout") {
			s.t.Fatalf("got the failure %q, want a refusal with its remedy", why)
		}
		s.fleet.migrate()
		s.submitInput(run.Retry, run.Waiting)
	} else {
		s.runUntilStatus(run.Waiting)
		s.fleet.awaitServed(newVersion)
	}
	st, err := s.store.Status(s.t.Context(), channel)
	s.must(err)
	var got []string
	for _, d := range st.Differences {
		got = append(got, strings.NewReplacer(topicPrefix(s.testCase), "TOPIC", groupPrefix(s.testCase), "GROUP").Replace(d.String()))
	}
	if !slices.Equal(got, s.testCase.Differences) {
		s.t.Errorf("got the differences\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(s.testCase.Differences, "\n"))
	}
}

// submitInput gives the release an input, and runs it until it has the status.
func (s *scenario) submitInput(in run.Input, until run.Status) {
	s.t.Helper()
	_, err := s.runner.Submit(s.t.Context(), channel, in, "")
	s.must(err)
	if s.runUntilStatus(until); until == run.Waiting {
		s.fleet.awaitServed(newVersion)
	}
}

func (s *scenario) abort() {
	s.t.Helper()
	_, err := s.runner.Abort(s.t.Context(), channel, "test")
	s.must(err)
	s.fleet.awaitServed(oldVersion)
	if cert, err := s.store.Certificate(s.t.Context(), channel, sdk.Blue); err != nil || cert == nil || !cert.Drained {
		s.t.Fatalf("after the abort, blue has the certificate %+v: %v", cert, err)
	}
}

// runUntilStatus runs the release until it stops, and fails the test unless it has the status then.
func (s *scenario) runUntilStatus(want run.Status) *run.Record {
	s.t.Helper()
	ctx, cancel := context.WithCancel(s.t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	rec, err := s.runner.Get(ctx, channel)
	s.must(err)
	stopped := make(chan error, 2)
	r := run.NewRunner(s.store, run.WithDeployer(s), run.WithObserver(func(c run.Change) {
		if c.Revision > rec.Revision && c.Status != run.Running && len(stopped) == 0 {
			stopped <- nil
		}
	}))
	running.Go(func() { _, err := r.Run(ctx, channel); stopped <- err })
	for {
		select {
		case d := <-s.deployments:
			s.executeDeployment(d)
		case err := <-stopped:
			s.must(err)
			now, err := s.runner.Get(ctx, channel)
			s.must(err)
			if now.State.Status != want {
				s.t.Fatalf("step %q is %s, want %s: %s", now.Step(), now.State.Status, want, now.State.Why)
			}
			return now
		}
	}
}

func (s *scenario) executeDeployment(d run.Deployment) {
	defer func() { s.deployDone <- struct{}{} }()
	version := newVersion
	if d.Restore {
		version = oldVersion
	}
	if got, want := slices.Sorted(slices.Values(d.Services)), slices.Sorted(slices.Values(s.testCase.code(version).services())); !slices.Equal(got, want) {
		s.t.Errorf("the deployment of %s names the services %q, want %q", version, got, want)
	}
	s.fleet.deploy(d.Color, version)
}

// verify checks the channel and the ledger after a release.
func (s *scenario) verify(version string) {
	s.t.Helper()
	s.fleet.awaitServed(version)
	s.fleet.verify(version)
	eventually.NoError(s.t, "the channel has the services of "+version, func() error {
		st, err := s.store.Status(s.t.Context(), channel)
		if err != nil {
			return err
		}
		got, want := slices.Sorted(slices.Values(st.Channel.Services)), slices.Sorted(slices.Values(s.testCase.code(version).services()))
		if !slices.Equal(got, want) || st.Channel.IsActive() || st.Channel.Lacks != nil {
			return fmt.Errorf("got %+v, want an idle channel with %q", st.Channel, want)
		}
		return nil
	})
}
