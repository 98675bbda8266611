package journey

import (
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

// scaleRows returns the ways in which a release limits the harm of bad code.
func scaleRows() []Row {
	return []Row{
		{"harm/start rate", grpcChain, abortAtStartRate, false},
		{"harm/no runner", httpChain, brakeWithoutRunner, false},
	}
}

func (j *Journey) countFailedRequests(since time.Time) (failed, all int) {
	requests := j.clients.since(since)
	for _, r := range requests {
		if r.err != nil {
			failed++
		}
	}
	return failed, len(requests)
}

func abortAtStartRate(j *Journey) {
	j.Break(script.Fails)
	apply := j.Apply(New, Pace{Ramp: "{startRate: 1, steps: [90], hold: auto}"})
	j.expectReason("aborted", "failed on blue")
	if failed, _ := j.countFailedRequests(j.began); failed > 50 {
		j.t.Errorf("got %d failed requests, want at most 50", failed)
	}
	j.Do("give-up", channel)
	apply.ExpectExit(exitTakenBack)
}

// brakeWithoutRunner cancels the pipeline at half of the traffic. Then the new code fails.
func brakeWithoutRunner(j *Journey) {
	apply := j.Apply(New, Pace{Ramp: "{steps: [50], hold: 1h}"})
	j.AwaitStatus("holding")
	apply.cancel()
	<-apply.done
	j.Break(script.Fails)
	j.AwaitHarm(sampleSize / 3)
	j.await("the new code gets only probes", func() error {
		if failed, all := j.countFailedRequests(time.Now().Add(-10 * time.Second)); all < sampleSize || failed > 4 {
			return fmt.Errorf("%d of %d requests fail", failed, all)
		}
		return nil
	})
	j.RollBack()
}
