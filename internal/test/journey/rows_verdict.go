package journey

import (
	"errors"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

// verdictRows returns bad code that returns few errors or none, and equal code that looks bad.
func verdictRows() []Row {
	return []Row{
		{"verdict/rejects", httpChain, abortFor(script.Rejects, "got 401"), false},
		{"verdict/declines", grpcChain, abortFor(script.Declines, `"approved" was not ok`), false},
		{"verdict/rare route", httpChain, abortFor(script.BreaksRareRoute, "failed on blue"), false},
		{"verdict/handlers hang", consumerChain, abortFor(script.Hangs, "began and did not end"), false},
		{"verdict/skipped call", httpChain, acceptSkippedCall, false},
		{"verdict/busier machine", httpChain, releaseWhileMachineGetsBusier, false},
	}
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

func acceptSkippedCall(j *Journey) {
	j.write(faultFile(j.chain[0].Name, New), string(script.SkipsCall))
	apply := j.Apply(New, Pace{Ramp: "{steps: [50], hold: 15s}"})
	j.expectReason("waiting", "did not call order")
	j.Do("promote", channel)
	apply.ExpectExit(0)
	j.ExpectDeployed(New)
}

// releaseWhileMachineGetsBusier slows both versions down once the new one has all requests.
func releaseWhileMachineGetsBusier(j *Journey) {
	apply := j.Apply(New, Pace{Ramp: "{steps: [50], hold: 30s}", Verify: "{hold: 50s}"}, "--fail-fast")
	j.await("the new code has all requests", func() error {
		all := j.clients.since(j.began)
		if len(all) < sampleSize || slices.ContainsFunc(all[len(all)-sampleSize:], func(r request) bool { return r.version() != New }) {
			return errors.New("the old code still serves")
		}
		return nil
	})
	for _, version := range []string{Old, New} {
		j.write(faultFile(j.chain[1].Name, version), string(script.Slow))
	}
	apply.ExpectExit(0)
	j.ExpectDeployed(New)
}
