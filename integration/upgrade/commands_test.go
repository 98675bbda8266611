package upgrade_test

import (
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/integration/internal/program"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/journey"
	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

// channel is the name of the channel in each journey.
const channel = "checkout"

const exitNeedsOperator = 10

// In each row, one version of the command begins a release, and the other one takes it over.
func TestCommandsShareARelease(t *testing.T) {
	if program.Released == "" {
		t.Skip("run `make integration`, which names the last release")
	}
	old, err := command.ReleasedPath()
	if err != nil {
		t.Fatal(err)
	}
	row := func(name, prefix string, steps func(*journey.Journey)) journey.Row {
		chain := []script.Service{{Name: prefix + "-front", Adapter: script.HTTP}, {Name: prefix + "-back", Adapter: script.GRPC}}
		return journey.Row{Name: name, Chain: chain, Steps: steps}
	}
	journey.Run(t, journey.Servers{Nacos: nacos.Shared(t).Addr()}, []journey.Row{
		row("the old one continues", "cart", func(j *journey.Journey) {
			leaveInRamp(j)
			j.With(old, func() { complete(j) })
			j.RollBack()
		}),
		row("the old one stops", "desk", func(j *journey.Journey) {
			leaveInRamp(j)
			j.With(old, func() {
				j.Do("zero", channel, "blue")
				j.ExpectServing(journey.Old)
				j.Do("abort", channel)
			})
			j.RollBack()
			j.With(old, func() { j.Do("lint") }) // it refuses a channel with an unknown field
		}),
		row("the old one ramps again", "stall", func(j *journey.Journey) {
			const asksInVain = "keepAborted: true\nwaits: {answer: 30s}\ngates: [{name: health, health: {require: [stall-back never]}}]\n"
			j.Apply(journey.New, journey.Pace{Ramp: "{steps: [50], hold: 5s}", ListsVersions: true, Services: asksInVain}, "--fail-fast").ExpectExit(exitNeedsOperator)
			j.ExpectServing(journey.Old)
			j.With(old, func() {
				run := j.Start("run", channel)
				j.Do("retry", channel)
				j.AwaitStatus("waiting")
				j.Do("promote", channel)
				run.ExpectExit(0)
			})
			j.ExpectDeployed(journey.New)
		}),
		row("the old one ends a trial", "booth", func(j *journey.Journey) {
			j.Break(script.Fails)
			apply := j.Apply(journey.New, journey.Pace{Ramp: "{steps: [50], hold: 1m}", ListsVersions: true, Services: "drain: {steps: [25]}\n"})
			j.AwaitOutput("apply", "trial with the old code")
			apply.Interrupt()
			j.With(old, j.RollBack)
		}),
		row("the new one continues", "mart", func(j *journey.Journey) {
			j.With(old, func() { leaveInRamp(j) })
			complete(j)
			j.RollBack()
		}),
	})
}

func leaveInRamp(j *journey.Journey) {
	apply := j.Apply(journey.New, journey.Pace{Ramp: "{steps: [50], manual: true}"})
	j.AwaitStatus("waiting")
	apply.Interrupt()
}

// complete continues a release that waits in its ramp, and checks its steps.
func complete(j *journey.Journey) {
	run := j.Start("run", channel, "--fail-fast")
	j.Do("promote", channel)
	run.ExpectExit(0)
	j.ExpectDeployed(journey.New)
	want := []string{
		"activate", "close blue", "code on blue", "open blue", "share blue=1 green=1", "share blue=1 green=0", "promote blue", "accept blue",
		"close green", "code on green", "open green", "share blue=1 green=1", "finish",
	}
	if got := j.Steps(); !slices.Equal(got, want) {
		j.T().Errorf("got the steps %q, want %q", got, want)
	}
}
