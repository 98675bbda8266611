package comparison

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

const (
	// startWindow is how long a trial watches a start that does not complete. The SDK's timers add up to 50 s: the
	// start timeout, and the grace period of a login.
	startWindow = 75 * time.Second
	// stopWindow is above the SDK's stop limit of 25 s, and below the 60 s after which dubbo-go gives up.
	stopWindow = 45 * time.Second
	// lateness is how long a late Nacos or provider stays away.
	lateness = 15 * time.Second
	// usersLateness is above the time in which a process connects again, the grace period of its login ends, and
	// it repeats its registration. The last two take up to 20 s and 30 s.
	usersLateness = 90 * time.Second

	// rulesWait is above the time in which the requests of a starting provider wait for its rules. A caller that has the
	// address would otherwise meet this wait only in some runs.
	rulesWait = 4 * time.Second
	// longStart is far above a usual start, and below the SDK's start timeout of 30 s.
	longStart = 27 * time.Second

	pollInterval = 250 * time.Millisecond
)

// The namespaces and the groups of registrations that rows may use.
var (
	namespaces = []string{"public", "test", "live"}
	groups     = []string{"DEFAULT_GROUP", "SHOP"}
)

// trial is the run of one row with one build.
type trial struct {
	t              *testing.T
	row            row
	build          build
	program        string
	folder         string
	address        string            // of the provider
	values         map[string]string // of the placeholders
	isProviderSlow bool
	outcome        outcome

	nacos, second               *devstack.Server
	provider, caller, neighbour *process // neighbour may be nil
}

// run does not end the test on an error, because it has a goroutine of its own.
func (tr *trial) run() {
	if tr.neighbour != nil {
		tr.launch(tr.neighbour)
		tr.await(startWindow, func() bool { return tr.hasStarted(tr.neighbour) && len(tr.registrations()) > 0 })
	}
	tr.startProcesses()
	tr.await(startWindow, tr.isStartComplete)
	tr.recordStart()
	if tr.row.beforeStop != nil {
		tr.row.beforeStop(tr)
	}
	tr.stopProcesses()
}

func (tr *trial) launch(p *process) {
	if err := p.launch(); err != nil {
		tr.t.Errorf("start the %s build of %s: %v", tr.build, p.service, err)
	}
}

// await probes the processes until the condition holds, or the limit is over.
func (tr *trial) await(limit time.Duration, condition func() bool) {
	for end := time.Now().Add(limit); time.Now().Before(end); {
		for _, p := range tr.processes() {
			p.probe()
		}
		if condition() {
			return
		}
		time.Sleep(pollInterval) // real clock: the processes have timers of their own
	}
}

func (tr *trial) processes() []*process {
	return slices.DeleteFunc([]*process{tr.provider, tr.caller, tr.neighbour}, func(p *process) bool { return p == nil })
}

func (tr *trial) startProcesses() {
	switch tr.row.order {
	case providerFirst:
		tr.launch(tr.provider)
		began := time.Now()
		tr.await(startWindow, func() bool { return tr.provider.hasEnded() || tr.isProviderAvailable() })
		tr.isProviderSlow = time.Since(began) > longStart
		if tr.row.registers == noRegistration {
			tr.await(rulesWait, tr.provider.hasEnded)
		}
		tr.launch(tr.caller)
	case providerLate:
		tr.launch(tr.caller)
		tr.await(lateness, tr.caller.hasEnded)
		tr.launch(tr.provider)
	case together, nacosLate, usersLate:
		tr.launch(tr.provider)
		tr.launch(tr.caller)
	}
	if tr.row.order == nacosLate {
		tr.await(lateness, func() bool { return tr.provider.hasEnded() && tr.caller.hasEnded() })
		tr.nacos.Refuse(false)
	}
	if tr.row.order == usersLate {
		tr.await(startWindow, tr.provider.wasReady)
		tr.nacos.RequireLogin("nobody", "else")
		tr.nacos.Refuse(false)
		tr.await(usersLateness, tr.provider.hasEnded)
		requireLogin(tr)
	}
}

// isProviderAvailable reports whether the provider has all its registrations, or else listens.
func (tr *trial) isProviderAvailable() bool {
	if want := tr.row.registrationCount(tr.build); want > 0 {
		return len(tr.registrations()) >= want
	}
	return isListening(tr.address)
}

// hasStarted reports whether a process is ready and has found its rules, if the row has any.
func (tr *trial) hasStarted(p *process) bool {
	return p.wasReady() && (tr.build == plain || tr.row.lacksRules && p != tr.neighbour || tr.rulesOf(p) != nowhere)
}

// isStartComplete reports whether nothing more can happen in the start.
func (tr *trial) isStartComplete() bool {
	isProviderDone := tr.provider.hasEnded() || tr.hasStarted(tr.provider) && tr.isProviderAvailable()
	hasCalled := !tr.row.makesCalls() || tr.caller.has("call succeeded") || tr.provider.hasEnded() && tr.caller.has("call failed")
	return isProviderDone && (tr.caller.hasEnded() || tr.hasStarted(tr.caller) && hasCalled)
}

func (tr *trial) recordStart() {
	tr.outcome = outcome{
		providerStart: tr.provider.start(), providerReadiness: tr.provider.readiness(),
		callerStart: tr.caller.start(), callerReadiness: tr.caller.readiness(),
	}
	if tr.row.order == providerFirst && !tr.provider.hasEnded() {
		tr.outcome[availability] = atOnce
		if tr.isProviderSlow {
			tr.outcome[availability] = afterTimeout
		}
	}
	if tr.row.makesCalls() {
		tr.outcome[firstCall] = tr.caller.firstCall()
	}
	for a, p := range map[aspect]*process{providerRules: tr.provider, callerRules: tr.caller} {
		if tr.build != plain && !p.hasEnded() {
			tr.outcome[a] = tr.rulesOf(p)
		}
	}
	if !tr.provider.hasEnded() && (tr.build != plain || tr.row.protocol == dubboGo) {
		tr.outcome[registrations] = strings.Join(tr.registrations(), ", ")
	}
	if len(tr.row.folders) > 0 {
		tr.outcome[folders] = strings.Join(slices.DeleteFunc(slices.Clone(tr.row.folders), func(name string) bool {
			_, err := os.Stat(filepath.Join(tr.provider.cmd.Dir, name))
			return err != nil
		}), ", ")
	}
}

// stopProcesses stops the provider while it handles a call, and the caller after that call.
func (tr *trial) stopProcesses() {
	hasResult := func() bool { return tr.caller.has("slow call succeeded") || tr.caller.has("slow call failed") }
	tr.await(startWindow, func() bool { return tr.row.jobs == 0 || tr.provider.has("all jobs run") })
	canCall := tr.caller.has("call succeeded") && tr.outcome[providerStart] == runs && tr.outcome[callerStart] == runs
	if canCall {
		fmt.Fprintln(tr.caller.input)
		tr.await(stopWindow, func() bool { return tr.provider.has("slow call arrived") || hasResult() })
	}
	tr.provider.terminate()
	if canCall {
		tr.await(stopWindow, hasResult)
		tr.outcome[callAtStop] = fails
		if tr.caller.has("slow call succeeded") {
			tr.outcome[callAtStop] = succeeds
		}
	}
	tr.caller.terminate()
	tr.await(stopWindow, func() bool { return tr.provider.hasEnded() && tr.caller.hasEnded() })
	if tr.outcome[providerStart] == runs {
		tr.outcome[providerStop] = tr.provider.stop()
	}
	if tr.row.jobs > 0 {
		tr.outcome[jobsAtStop] = tr.provider.jobsAtStop()
	}
	if tr.outcome[callerStart] == runs {
		tr.outcome[callerStop] = tr.caller.stop()
	}
}

// spaces returns all namespaces of both servers, by names such as "nacos/public".
func (tr *trial) spaces() map[string]*devstack.Space {
	all := map[string]*devstack.Space{}
	for _, namespace := range namespaces {
		all["nacos/"+namespace], all["second/"+namespace] = tr.nacos.Namespace(namespace), tr.second.Namespace(namespace)
	}
	return all
}

// registrations returns the names under which callers can find a provider.
func (tr *trial) registrations() (names []string) {
	for name, space := range tr.spaces() {
		for _, group := range groups {
			for _, service := range space.Services(group) {
				if !strings.HasPrefix(service, "consumers:") && slices.ContainsFunc(space.Instances(group, service), func(i model.Instance) bool { return i.Enable }) {
					names = append(names, name+"/"+group+"/"+service)
				}
			}
		}
	}
	slices.Sort(names)
	return names
}

// rulesOf returns where a process reports, which is where it reads its rules.
func (tr *trial) rulesOf(p *process) string {
	isOwn := func(i model.Instance) bool {
		return slices.ContainsFunc(slices.Collect(maps.Values(i.Metadata)), func(value string) bool { return strings.Contains(value, p.version) })
	}
	for name, space := range tr.spaces() {
		if slices.ContainsFunc(space.Instances(sdk.Group, nacos.AgentPrefix+p.service), isOwn) {
			return name
		}
	}
	return nowhere
}

// wantCause checks that a process that has ended by itself names the cause.
func (tr *trial) wantCause() {
	for a, p := range map[aspect]*process{providerStart: tr.provider, callerStart: tr.caller} {
		if tr.outcome[a] != runs && (tr.row.cause == "" || !strings.Contains(p.output(), tr.row.cause)) {
			tr.t.Errorf("%s %s, and its output lacks the row's cause %q", p.service, tr.outcome[a], tr.row.cause)
		}
	}
}

func (tr *trial) describe() string {
	var b strings.Builder
	fmt.Fprintf(&b, "the %s build:", tr.build)
	for _, a := range slices.Sorted(maps.Keys(tr.outcome)) {
		fmt.Fprintf(&b, " %s: %s;", a, tr.outcome[a])
	}
	for _, p := range tr.processes() {
		b.WriteString("\n" + p.outputTail())
	}
	return b.String()
}
