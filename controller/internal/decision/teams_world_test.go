package decision

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// teamServices has four chains of calls. The services of a chain begin with the same letter, and each calls the next.
var teamServices = strings.Fields("a1 a2 a3 a4 a5 b1 b2 b3 c1 c2 c3 d1")

// The end of a version says what is wrong with it.
const (
	invalid = "invalid" // the template cannot be used
	bad     = "bad"     // the gate aborts it
	missing = "missing" // its pods do not start
)

// serviceVersion is one version of one service.
type serviceVersion struct{ service, version string }

// teams is a channel with a team for each service. It joins the decisions as the reconciler does, and runs the
// releases with the real state machine.
type teams struct {
	t *testing.T
	Situation
	promises

	git       Code
	blueShare int // in percent
	crashed   map[serviceVersion]bool
	// calledBy has the versions of other services that still refer to a removed service.
	calledBy    map[string][]serviceVersion
	isQuotaFull bool
	adopting    string // the service whose adoption is stuck, or ""
	skipsRamp   bool
	blame       Blame
	releases    int
	log         []string
}

func newTeams(t *testing.T) *teams {
	c := &teams{t: t, git: Code{}, blueShare: 50, crashed: map[serviceVersion]bool{}, calledBy: map[string][]serviceVersion{}, promises: newPromises()}
	for _, service := range teamServices {
		c.git[service], c.accepted[service] = "v0", []string{"v0"}
	}
	c.Colors = sdk.Both(maps.Clone(c.git))
	return c
}

func (c *teams) logf(format string, args ...any) { c.log = append(c.log, fmt.Sprintf(format, args...)) }

func (c *teams) require(holds bool, format string, args ...any) {
	c.t.Helper()
	if !holds {
		c.t.Fatalf("%s\n%s", fmt.Sprintf(format, args...), strings.Join(c.log[max(0, len(c.log)-40):], "\n"))
	}
}

// push gives a service a template. The version "" removes the service.
func (c *teams) push(service, version string) {
	if c.git[service] == version {
		return
	}
	c.logf("push %s %q", service, version)
	c.notePush(service, version)
	if c.git[service] = version; version != "" {
		delete(c.calledBy, service)
		return
	}
	delete(c.git, service)
	if caller := service[:1] + string(service[1]-1); c.git[caller] != "" {
		c.calledBy[service] = []serviceVersion{{caller, c.git[caller]}, {caller, c.versionBefore(caller, 0)}}
	}
}

func (c *teams) pushNew(service, suffix string) {
	c.push(service, fmt.Sprint("v", len(c.log)+1, suffix))
}

// crash lets the running version of a service fail for good.
func (c *teams) crash(service string) {
	if version := c.versionBefore(service, 0); version != "" {
		c.logf("%s %s crashes", service, version)
		c.crashed[serviceVersion{service, version}] = true
	}
}

// adopt ends the adoption if no release runs.
func (c *teams) adopt() {
	if service := c.adopting; service != "" && !c.Last.IsRunning() {
		c.logf("%s is adopted", service)
		c.adopting, c.git[service], c.accepted[service] = "", "v0", []string{"v0"}
		c.Colors = sdk.PerColor[Code]{Blue: maps.Clone(c.Colors.Blue), Green: maps.Clone(c.Colors.Green)}
		c.Colors.Blue[service], c.Colors.Green[service] = "v0", "v0"
	}
}

func (c *teams) shareOf(color sdk.Color) int {
	return sdk.PerColor[int]{Blue: c.blueShare, Green: 100 - c.blueShare}.Of(color)
}

// isDown reports whether each colour with a share has a version of the service that crashes.
func (c *teams) isDown(service string) bool {
	return !slices.ContainsFunc(sdk.Colors[:], func(color sdk.Color) bool {
		return c.shareOf(color) > 0 && !c.crashed[serviceVersion{service, c.Colors.Of(color)[service]}]
	})
}

func (c *teams) unconnectedTo(cause string) []string {
	return slices.DeleteFunc(slices.Collect(maps.Keys(c.accepted)), func(service string) bool { return service[0] == cause[0] })
}

func (c *teams) reconcile(isCollected bool) {
	c.Templates, c.Invalid, c.Down = maps.Clone(c.git), nil, nil
	for _, service := range slices.Sorted(maps.Keys(c.git)) {
		if c.git[service] == invalid {
			delete(c.Templates, service)
			c.Invalid = append(c.Invalid, service)
		} else if c.isDown(service) {
			c.Down = append(c.Down, service)
		}
	}
	c.Faulty, c.IsChangingMembers = c.faultyServices(), c.adopting != ""
	c.Memory = c.Memory.Follow(c.Last, func() Blame { return c.blame })
	if isCollected {
		c.Memory = c.Memory.Collect(c.Situation)
	}
	c.forgetRemovedServices()
	d := Decide(c.Situation)
	c.Memory = c.Memory.Remember(c.Table())
	switch {
	case d.IsEmpty(), !isCollected && !d.IsUrgent:
	case d.Begin != nil:
		c.begin(d)
	default:
		c.logf("controller: %s", describeDecision(d))
		c.require(c.Last.acceptsInput(d.Input), "the release refuses %s", d.Input)
		c.Memory = c.Memory.After(d, c.Last, func(cause string) Blame { return Blame{Cause: cause, Unconnected: c.unconnectedTo(cause)} })
		c.noteInput(d.Input)
		c.Last.applyInput(d.Input)
	}
}

func (c *teams) retry() {
	c.logf("operator: retry")
	c.Memory = c.Memory.Retry(c.Last)
	clear(c.rejected)
}

// abort stops the release, as an operator or the gate does. cause is "" if no service is named.
func (c *teams) abort(in record.Input, cause string) {
	c.logf("%s for %q", in, cause)
	if c.blame = (Blame{}); cause != "" {
		c.blame = Blame{Cause: cause, Unconnected: c.unconnectedTo(cause)}
	}
	c.noteAbort(cause)
	c.Last.applyInput(in)
	c.reconcile(false)
}

func (c *teams) begin(d Decision) {
	last := c.Last
	isHalted := last.IsRunning() && slices.Contains([]record.Status{record.Aborted, record.Paused, record.Failed}, last.State.Status)
	c.require(!last.IsRunning() || isHalted, "a release begins next to another one")
	ch, first := &sdk.Channel{Services: slices.Collect(maps.Keys(c.accepted)), Stage: sdk.Both(sdk.Full)}, sdk.Blue
	if c.blueShare == 100 {
		ch.Stage.Green, first = sdk.Out, sdk.Green
	}
	change := ChangeOf(c.Situation, d.Begin, ch, sdk.Blue)
	change.Remove = slices.DeleteFunc(change.Remove, func(service string) bool { return change.From[service] == "" })
	c.releases++
	c.Last, c.skipsRamp = newProgressOf(c.t, fmt.Sprint("r", c.releases), change), false
	c.Last.Plan.First = first
	c.Last.setState(record.State{Status: record.Running, Deployed: last.IsRunning()}) // the first colour may have the code of the replaced release
	c.logf("begin %s", c.describeRelease())
	c.recordOutages()
	c.checkBeginning(d, last)
}

func (c *teams) describeRelease() (text string) {
	for _, service := range c.Last.Members() {
		text += fmt.Sprintf("%s %s→%s; ", service, c.Last.Old()[service], c.Last.New()[service])
	}
	return text
}

// recordOutages does what the runner does before each step.
func (c *teams) recordOutages() {
	for service, version := range c.Last.Old() {
		if c.isDown(service) && c.crashed[serviceVersion{service, version}] && !slices.Contains(c.Last.Down, service) {
			c.Last.Down = append(c.Last.Down, service)
		}
	}
}

// obstacles returns the services that keep the present step from its end.
func (c *teams) obstacles() []string {
	p, step := c.Last, c.Last.Step()
	return slices.DeleteFunc(p.Members(), func(service string) bool {
		version := p.New()[service]
		hasNoPods := step.Phase == plan.Deploying && (strings.HasSuffix(version, missing) || c.crashed[serviceVersion{service, version}])
		isRefused := step.Phase == plan.Ramping && step.Kind == plan.Open && version == "" &&
			slices.ContainsFunc(c.calledBy[service], func(caller serviceVersion) bool { return p.New()[caller.service] == caller.version })
		return !hasNoPods && !isRefused
	})
}

func (c *teams) faultyServices() []string {
	if !c.Last.IsRunning() || c.Last.State.Status != record.Failed {
		return nil
	}
	return c.obstacles()
}

// advance executes one step of the release. namesCause says whether the gate can tell which service has a fault.
func (c *teams) advance(namesCause bool) {
	p := c.Last
	if !p.IsRunning() || p.State.Status == record.Paused {
		return
	}
	step, before, wasAccepted := p.Step(), c.shares(), p.isNewCodeAccepted()
	needsPods := step.Kind == plan.Activate || step.Kind == plan.DeployTo || step.Kind == plan.Share
	switch isBlocked := len(c.obstacles()) > 0 || c.isQuotaFull && needsPods; {
	case p.State.Status == record.Failed && !isBlocked:
		p.applyInput(record.Retry)
		return
	case p.State.Status == record.Failed:
		return
	case p.State.Status == record.Running && isBlocked:
		c.logf("%s fails for %v", step, c.obstacles())
		p.applyInput(record.Fail)
		return
	case p.State.Status == record.Running && step.Phase == plan.Verifying:
		if i := slices.IndexFunc(p.Members(), func(service string) bool { return strings.HasSuffix(p.New()[service], bad) }); i >= 0 {
			c.abort(record.GateBad, map[bool]string{true: p.Members()[i]}[namesCause])
			return
		}
	}
	c.recordOutages()
	c.execute(step)
	c.checkShares(before)
	if p.advance(); !wasAccepted && p.isNewCodeAccepted() && !p.isGoingBack() {
		c.logf("accepted")
		c.noteAcceptance()
	}
}

// execute changes the code and the shares of the colours as the step does.
func (c *teams) execute(step plan.Step) {
	p := c.Last
	takeOut := func(color sdk.Color) { c.blueShare = sdk.PerColor[int]{Green: 100}.Of(color) }
	switch {
	case p.State.Status == record.Aborting:
		takeOut(p.Plan.First)
	case p.State.Status != record.Running:
	case step.Kind == plan.DeployTo:
		c.Colors = c.Colors.With(step.Color, p.CodeOf(step.Color))
	case step.Kind == plan.Close, step.Kind == plan.Withdraw:
		takeOut(step.Color)
	case step.Kind == plan.Open && step.Phase == plan.Ramping:
		c.skipsRamp = slices.ContainsFunc(p.Members(), func(service string) bool { return p.New()[service] != "" && slices.Contains(p.Down, service) })
	case step.Kind != plan.Share, step.Phase == plan.Ramping && c.skipsRamp:
	case step.Phase != plan.Draining || !p.State.Deployed: // a replacement gives the drained colour no share before its deployment
		c.blueShare = 100 * step.Share.Blue / (step.Share.Blue + step.Share.Green)
	}
}

// runUntil reconciles and advances until the condition holds.
func (c *teams) runUntil(what string, holds func() bool) {
	c.t.Helper()
	for step := 0; !holds(); step++ {
		c.require(step < 100, "%s: that does not happen; the services are %+v", what, c.Table())
		c.reconcile(true)
		c.advance(true)
	}
}

func (c *teams) runsGit() bool {
	return !c.Last.IsRunning() && maps.Equal(c.Colors.Blue, c.git) && maps.Equal(c.Colors.Green, c.git)
}
