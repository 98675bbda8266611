package journey

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// verdictRows returns bad code that returns few errors or none, and equal code that looks bad.
func verdictRows() []Row {
	return []Row{
		{"verdict/rejects", httpChain, abortFor(script.Rejects, "got 401"), true},
		{"verdict/declines", grpcChain, abortFor(script.Declines, `"approved" was not ok`), false},
		{"verdict/rare route", httpChain, abortFor(script.BreaksRareRoute, "failed on blue"), false},
		{"verdict/handlers hang", consumerChain, abortFor(script.Hangs, "began and did not end"), false},
		{"verdict/clients give up", grpcChain, abortWhenClientsGiveUp, false},
		{"verdict/skipped call", httpChain, acceptSkippedCall, false},
		{"verdict/busier machine", httpChain, releaseWhileMachineGetsBusier, false},
		{"verdict/new group fails", consumerChain, abortFor(script.AddsFailingGroup, "messages failed"), false},
		{"verdict/cold cache", httpChain, releaseDespite(script.Caches, "{steps: [5], hold: 3m}"), false},
		{"verdict/warm-up", httpChain, releaseWarmingCode, false},
		{"verdict/sick host", withLast(script.Service{Adapter: script.HTTP, Hosts: threeHosts}), nameSickHost, false},
		{"verdict/slow host", withLast(script.Service{Adapter: script.HTTP, Hosts: threeHosts}), releaseWithSlowHost, false},
		{"verdict/stuck user", httpChain, nameStuckUser, false},
		{"verdict/two topics", withLast(script.Service{Adapter: script.Consumer, Binlog: script.InSameGroup}), releaseDespite(script.Slow, beyondWarmUp), false},
		{"verdict/poisoned message", withLast(script.Service{Adapter: script.Consumer, Binlog: script.Poisoned}), releaseWithPoisonedMessage, false},
	}
}

// beyondWarmUp is a ramp that lasts until slowness can convict the code.
const beyondWarmUp = "{steps: [50], hold: 3m}"

var threeHosts = []string{"host1", "host2", "host3"}

// withLast returns a chain in which an HTTP service calls the service order.
func withLast(order script.Service) []script.Service {
	order.Name = "order"
	return append(chainOf(script.HTTP), order)
}

// affectAllVersions gives the last service a fault that does not depend on its code; "" removes it.
func (j *Journey) affectAllVersions(fault script.Fault) {
	j.write(faultFile(j.chain[len(j.chain)-1].Name, Old), string(fault))
	j.Break(fault)
}

func releaseDespite(fault script.Fault, ramp string) func(*Journey) {
	return func(j *Journey) {
		j.affectAllVersions(fault)
		j.release(New, Pace{Ramp: ramp, Verify: judgedPace.Verify})
	}
}

func releaseWarmingCode(j *Journey) {
	j.Break(script.WarmsUp)
	j.release(New, judgedPace)
}

func releaseWithSlowHost(j *Journey) {
	j.write(faultFile("order@blue", "host2"), string(script.Slow))
	j.release(New, Pace{Ramp: beyondWarmUp})
}

func releaseWithPoisonedMessage(j *Journey) {
	j.AwaitHarm(2)
	j.release(New, Pace{Ramp: quickPace.Ramp, Verify: "{hold: 1m}"})
}

func nameSickHost(j *Journey) {
	file := faultFile("order@blue", "host2")
	j.write(file, string(script.Fails))
	j.acceptAndComplete(judgedPace, "only on host2")
	j.write(file, "")
	j.ExpectDeployed(New)
}

// nameStuckUser sends a user who fails on both versions to the new code first.
func nameStuckUser(j *Journey) {
	j.write("gray.yaml", `{key: "query:user", entry: [{name: early, color: blue, when: [{attribute: "query:user", in: [`+script.BusyUser+`]}]}]}`)
	j.Do("gray", "set", channel, "gray.yaml")
	j.affectAllVersions(script.FailsOneUser)
	j.acceptAndComplete(judgedPace, "1 user")
	j.affectAllVersions("")
	j.ExpectDeployed(New)
}

// acceptAndComplete runs a release in which the gate must ask exactly once.
func (j *Journey) acceptAndComplete(pace Pace, reason string) {
	j.t.Helper()
	apply := j.Apply(New, pace)
	j.expectReason("waiting", reason)
	j.Do("promote", channel)
	apply.ExpectExit(0)
}

func (j *Journey) expectReason(status, want string) {
	j.t.Helper()
	why := j.AwaitStatus(status)
	if j.t.Log(why); !strings.Contains(why, want) {
		j.t.Fatalf("got the reason %q, want one with %q", why, want)
	}
}

func abortFor(fault script.Fault, reason string) func(*Journey) {
	return func(j *Journey) {
		j.Break(fault)
		apply := j.Apply(New, Pace{Ramp: "{steps: [50], hold: 1h}"})
		j.expectReason("aborted", reason)
		j.ExpectServing(Old)
		j.Do("give-up", channel)
		apply.ExpectExit(exitTakenBack)
	}
}

// abortWhenClientsGiveUp has clients that leave before any call has timed out, so no process sees an error.
func abortWhenClientsGiveUp(j *Journey) {
	j.clients.patience.Store(int64(5 * time.Second))
	abortFor(script.Hangs, "order: callers cancelled")(j)
}

func acceptSkippedCall(j *Journey) {
	j.write(faultFile(j.chain[0].Name, New), string(script.SkipsCall))
	j.acceptAndComplete(Pace{Ramp: "{steps: [50], hold: 15s}"}, "did not call order")
	j.ExpectDeployed(New)
}

// releaseWhileMachineGetsBusier slows both versions down for a while, once the new one has all requests.
func releaseWhileMachineGetsBusier(j *Journey) {
	const busyTime = 90 * time.Second
	apply := j.Apply(New, Pace{Ramp: "{steps: [50], hold: 30s}", Verify: "{hold: 50s}"}, "--fail-fast")
	j.await("the new code has all requests", func() error {
		all := j.clients.since(j.began)
		if len(all) < sampleSize || slices.ContainsFunc(all[len(all)-sampleSize:], func(r request) bool { return r.version() != New }) {
			return errors.New("the old code still serves")
		}
		return nil
	})
	j.affectAllVersions(script.Slow)
	pause.For(j.t.Context(), busyTime)
	j.affectAllVersions("")
	apply.ExpectExit(0)
	j.ExpectDeployed(New)
}
