package journey

import (
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

// Rows returns all journeys.
func Rows() []Row {
	return slices.Concat(
		stepRows(),
		causeRows(),
		adapterRows(),
		dubboRows(),
		entryRows(),
		configRows(),
		scaleRows(),
		workRows(),
		pipelineRows(),
		processRows(),
		restartRows(),
		manualRows(),
		wayBackRows(),
		verdictRows(),
		differenceRows(),
		adoptionRows(),
		wiringRows(),
		backgroundRows(),
		trainRows(),
		neighborRows(),
		[]Row{bystanderRow(), rehearsalRow(), previewRow(), teamsRow()},
	)
}

// RowsNamed returns the journeys with these names.
func RowsNamed(t *testing.T, names ...string) []Row {
	rows := slices.DeleteFunc(Rows(), func(r Row) bool { return !slices.Contains(names, r.Name) })
	if len(rows) != len(names) {
		t.Fatalf("got %d rows for the names %q", len(rows), names)
	}
	return rows
}

// chainOf returns one service for each adapter.
func chainOf(adapters ...script.Adapter) (chain []script.Service) {
	for i, name := range []string{"web", "order", "stock", "books"}[:len(adapters)] {
		chain = append(chain, script.Service{Name: name, Adapter: adapters[i]})
	}
	return chain
}

var (
	httpChain     = chainOf(script.HTTP, script.HTTP)
	grpcChain     = chainOf(script.GRPC, script.GRPC)
	dubboChain    = chainOf(script.Dubbo, script.Dubbo)
	consumerChain = chainOf(script.HTTP, script.Consumer)
	jobChain      = chainOf(script.HTTP, script.Job)
	mixedChain    = chainOf(script.HTTP, script.GRPC, script.Dubbo, script.Consumer)
)

var (
	// judgedPace lasts beyond the warm-up, so that the gate health also compares durations.
	judgedPace = Pace{Ramp: "{steps: [10, 50], hold: 30s}", Verify: "{hold: 20s}"}
	// quickPace is for rows that are about the time after a release.
	quickPace = Pace{Ramp: "{steps: [50], hold: 5s}"}
	// stayInRamp and stayInAcceptance hold a step until a gate or the operator acts.
	stayInRamp       = Pace{Ramp: "{steps: [25], hold: 1h}"}
	stayInAcceptance = Pace{Ramp: quickPace.Ramp, Verify: "{hold: 1h}"}
)

// adapterRows returns a release, an abort and a rollback for each adapter and for a mixed chain.
func adapterRows() (rows []Row) {
	for _, c := range []struct {
		name  string
		chain []script.Service
		trial Pace // stays where the last service gets work on the new code
	}{
		{"mixed", mixedChain, stayInRamp},
		{"dubbo", dubboChain, stayInRamp},
		{"grpc", grpcChain, stayInRamp},
		{"http", httpChain, stayInRamp},
		{"consumer", consumerChain, stayInRamp},
		{"job", jobChain, stayInAcceptance},
	} {
		isMixed := c.name == "mixed"
		rows = append(rows,
			Row{c.name + "/released", c.chain, ReleaseEqualCode, isMixed},
			Row{c.name + "/given up", c.chain, giveUpFailingCode(c.trial), !isMixed},
			Row{c.name + "/rolled back", c.chain, rollBackAfterRelease(script.Fails), isMixed || c.name == "job"})
	}
	return rows
}

// ReleaseEqualCode releases code that differs only in its version.
func ReleaseEqualCode(j *Journey) { j.release(New, judgedPace) }

func (j *Journey) release(version string, pace Pace) {
	j.t.Helper()
	j.Apply(version, pace, "--fail-fast").ExpectExit(0)
	j.ExpectDeployed(version)
}

func giveUpFailingCode(pace Pace) func(*Journey) {
	return func(j *Journey) {
		j.Break(script.Fails)
		apply := j.Apply(New, pace)
		j.AwaitHarm(1)
		j.t.Log(j.AwaitStatus("aborted"))
		j.expectCauseInLog()
		j.ExpectServing(Old)
		j.Do("give-up", channel)
		apply.ExpectExit(exitTakenBack)
		j.ExpectDeployed(Old)
	}
}
