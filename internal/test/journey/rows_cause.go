package journey

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// causeRows returns harm from each of its causes: the load, something outside, and the new code.
func causeRows() []Row {
	chain := chainOf(script.HTTP)
	return []Row{
		{"cause/rush", chain, releaseInRush, false},
		{"cause/outage in the last watch", chain, releaseThroughOutage, false},
		{"cause/late fault", chain, returnToOldCode, true},
	}
}

// releaseInRush sends more requests than one colour can carry, while the new code has all of them.
func releaseInRush(j *Journey) {
	const (
		usualInterval = 2 * time.Second / script.Capacity
		rushInterval  = usualInterval / 3
		rushTime      = 90 * time.Second
	)
	j.clients.interval.Store(int64(usualInterval))
	j.affectAllVersions(script.HasCapacity)
	apply := j.Apply(New, Pace{Ramp: watchedPace.Ramp, Verify: "{hold: 30s}"}, "--fail-fast")
	j.awaitShare("blue has all requests", func(blue, green int) bool { return blue > 0 && green == 0 })
	j.clients.interval.Store(int64(rushInterval))
	pause.For(j.t.Context(), rushTime)
	j.clients.interval.Store(int64(usualInterval))
	j.AwaitHarm(1)
	apply.ExpectExit(0)
	j.affectAllVersions("")
	j.logFailedRequests()
	j.ExpectDeployed(New)
}

// releaseThroughOutage runs the example pipeline, while all versions fail for a short time in the last watch.
func releaseThroughOutage(j *Journey) {
	const outageTime = 30 * time.Second
	p := j.newPipeline("github-actions")
	p.setPace("ramp: " + watchedPace.Ramp + "\nverify: {finalHold: 30s}\n")
	p.start("preview", New).ExpectExit(0)
	release := p.start("release", New)
	j.awaitSecondDeployment()
	j.awaitShare("green has its half back", func(blue, green int) bool { return blue == green })
	j.affectAllVersions(script.Fails)
	pause.For(j.t.Context(), outageTime)
	j.affectAllVersions("")
	j.AwaitHarm(1)
	release.ExpectExit(0)
	p.start("restore", New).ExpectExit(0)
	j.ExpectDeployed(New)
}

// returnToOldCode lets the new code go bad when no old code runs. Users must get the old code without an operator.
func returnToOldCode(j *Journey) {
	apply := j.Apply(New, witnessPace, "--fail-fast")
	j.awaitSecondDeployment()
	j.Break(script.FailsHalf)
	apply.ExpectExit(exitGateFailed)
	j.t.Log(j.AwaitStatus("aborted"))
	j.ExpectServing(Old)
	j.logFailedRequests()
	j.RollBack()
}

// awaitShare blocks until `bluegreen get` shows traffic weights that meet a condition.
func (j *Journey) awaitShare(what string, isMet func(blue, green int) bool) {
	j.t.Helper()
	j.await(what, func() error {
		var status struct {
			Channel struct{ Share struct{ Blue, Green int } }
		}
		out, _ := j.command(j.t.Context(), "bluegreen", "get", channel, "-o", "json").Output() // the exit code repeats the status
		if err := json.Unmarshal(out, &status); err != nil {
			return err
		}
		if share := status.Channel.Share; share.Blue+share.Green == 0 || !isMet(share.Blue, share.Green) {
			return fmt.Errorf("the share is %+v", share)
		}
		return nil
	})
}
