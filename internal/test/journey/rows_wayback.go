package journey

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

// wayBackRows returns the ways back from code that does not help.
func wayBackRows() (rows []Row) {
	for _, fault := range []script.Fault{script.Fails, script.Hangs, script.Crashes, script.NeverStarts} {
		rows = append(rows, Row{"ramp/" + string(fault), grpcChain, rollBackInRamp(fault), fault != script.Fails})
		if fault != script.Fails { // the rows of the adapters have it
			rows = append(rows, Row{"completed/" + string(fault), grpcChain, rollBackAfterRelease(fault), true})
		}
	}
	return append(rows,
		Row{"ramp/consumer hangs", consumerChain, rollBackInRamp(script.Hangs), false},
		Row{"completed/consumer hangs", consumerChain, rollBackAfterRelease(script.Hangs), true},
		Row{"completed/consumer crashes", consumerChain, rollBackAfterRelease(script.Crashes), false},
		Row{"completed/dubbo crashes", dubboChain, rollBackAfterRelease(script.Crashes), false},
		Row{"completed/job hangs", jobChain, rollBackAfterRelease(script.Hangs), false},
		Row{"completed/fixed", httpChain, fixDeadCode, true})
}

// rollBackInRamp goes back while apply still runs.
func rollBackInRamp(fault script.Fault) func(*Journey) {
	return func(j *Journey) {
		j.Break(fault)
		apply := j.Apply(New, stayInRamp)
		if fault == script.NeverStarts {
			j.awaitFirstRestart()
			j.deadFrom = time.Time{} // this code never gets a request, so it explains no failure
			time.Sleep(restartDelay) // the operator sees it fail a second time
		} else {
			j.AwaitHarm(1)
		}
		j.RollBack()
		apply.ExpectExit(exitTakenBack)
	}
}

func rollBackAfterRelease(fault script.Fault) func(*Journey) {
	return func(j *Journey) {
		j.breakReleasedCode(fault)
		j.RollBack()
	}
}

// fixDeadCode releases a fix with the ramp of the manual, which must not hold it back.
func fixDeadCode(j *Journey) {
	j.breakReleasedCode(script.NeverStarts)
	j.release("v3", Pace{Ramp: "{steps: doubling, hold: auto}"})
}

func (j *Journey) breakReleasedCode(fault script.Fault) {
	j.t.Helper()
	j.release(New, quickPace)
	j.Break(fault)
	if fault.IsFatal() {
		j.AwaitHarm(2) // one for each process
	} else {
		j.AwaitHarm(script.JobShards)
	}
}
