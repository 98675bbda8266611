package journey

import "github.com/bluegreen-go/bluegreen/internal/test/journey/script"

// dubboRows returns the journeys of dubbo-go's filters, streams and errors. Like all rows that name no registration,
// they use dubbo-go's default.
func dubboRows() []Row {
	alone := func(s script.Service) []script.Service {
		s.Name, s.Adapter = "order", script.Dubbo
		return []script.Service{s}
	}
	overDubbo := alone(script.Service{Wire: script.DubboProtocol})
	byInterface := chainOf(script.Dubbo, script.Dubbo)
	for i := range byInterface {
		byInterface[i].Registration = script.ByInterface
	}
	return []Row{
		{Name: "dubbo/filter fails a plain caller", Chain: alone(script.Service{HasPlainCaller: true}), Steps: abortForPlainCaller},
		{Name: "dubbo/filter fails streams", Chain: alone(script.Service{Wire: script.ServerStream}), Steps: abortFor(script.FailsInFilter, "failed on blue")},
		{Name: "dubbo/filter refuses with empty replies", Chain: overDubbo, Steps: abortFor(script.RefusesInFilter, "failed on blue")},
		{Name: "dubbo/panics among business errors", Chain: overDubbo, Steps: abortForPanicsAmongBusinessErrors, IsShort: true},
		{Name: "dubbo/equal business errors", Chain: overDubbo, Steps: releaseWithBusinessErrors},
		{Name: "dubbo/released by interface", Chain: byInterface, Steps: ReleaseEqualCode},
	}
}

// abortForPlainCaller has only the provider's counts as evidence. The caller needs some time to follow the abort.
func abortForPlainCaller(j *Journey) {
	j.Break(script.FailsInFilter)
	apply := j.Apply(New, Pace{Ramp: "{steps: [50], hold: 1h}"})
	j.expectReason("aborted", "failed on blue")
	j.Do("give-up", channel)
	apply.ExpectExit(exitTakenBack)
	j.ExpectDeployed(Old)
}

func abortForPanicsAmongBusinessErrors(j *Journey) {
	j.affectAllVersions(script.SellsOut)
	j.Break(script.SellsOutAndPanics)
	apply := j.Apply(New, Pace{Ramp: "{steps: [50], hold: 1h}"})
	j.expectReason("aborted", "got panic")
	j.affectAllVersions("")
	j.ExpectServing(Old)
	j.Do("give-up", channel)
	apply.ExpectExit(exitTakenBack)
}

func releaseWithBusinessErrors(j *Journey) {
	j.affectAllVersions(script.SellsOut)
	j.Apply(New, judgedPace, "--fail-fast").ExpectExit(0)
	j.affectAllVersions("")
	j.ExpectDeployed(New)
}
