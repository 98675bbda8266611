package world

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// shortestPlan is the value of [Story.Ramp] for a plan that leaves out all fields that have a default.
const shortestPlan = "default"

var ramps = map[string]string{
	"quick":      "ramp: {startRate: 1, steps: [10, 50], hold: 10s}\n", // too short for the holds that watch the other steps
	"short":      "ramp: {startRate: 1, steps: [10, 50], hold: 15s}\n",
	"watched":    "ramp: {steps: [50], hold: 30s}\n", // each added watch has its full length
	"production": "ramp: {startRate: 1, steps: doubling, hold: auto}\n",
	"steps":      "ramp: {steps: [50]}\n",
	shortestPlan: "",
}

// writePlan returns the path of the plan that releases a version. In a train, that is only the name of the release.
func (w *world) writePlan(version string) string {
	lines := []string{fmt.Sprintf("apiVersion: bluegreen/v1\nchannel: %s\nrelease: %s", channelName, version), cmp.Or(w.Plan, ramps[w.Ramp])}
	deploy := []string{"url: http://" + deployHost + "/"}
	if w.Deploy == deployInBatches {
		deploy = append(deploy, "batches: {}")
	}
	if w.Pipeline { // its jobs set the versions
		lines = append(lines, fmt.Sprintf("waits: {answer: %v}", answerTime))
	} else if w.Train > 0 {
		deploy = append(deploy, w.versionsField(w.wishes.lastPlan()))
	}
	if w.Application != nil {
		deploy = append(deploy, w.Application.servicesField())
	}
	if w.hasNeighborhood() {
		deploy = append(deploy, w.versionsField(map[string]string{changedService: version}))
	}
	if w.Deploy != deployNothing {
		lines = append(lines, "deploy: {"+strings.Join(deploy, ", ")+"}")
	}
	if w.allowsWitness() && !strings.Contains(w.Plan, "verify:") {
		lines = append(lines, "verify: {witness: true}")
	}
	if rare := w.rareServices(); len(rare) > 0 && !w.DeclaresNothing {
		lines = append(lines, "gates: [{name: health, health: {expect: ["+strings.Join(rare, " untried, ")+" untried]}}]")
	}
	if w.KeepsAborted {
		lines = append(lines, "keepAborted: true")
	}
	if w.RecordsViews {
		lines = append(lines, "notify: [{url: http://"+chatHost+"/, format: json}]")
	}
	for _, work := range w.workloads {
		lines = append(lines, work.planLines(version))
	}
	return w.writeFile(version+".yaml", strings.Join(lines, "\n"))
}

// rareServices returns the services of a train that may get no call while the full load waits for one.
func (s *Story) rareServices() []string {
	const leastRate = 0.05 // 15 calls in five minutes
	if s.Train == 0 {
		return nil
	}
	return slices.DeleteFunc(s.services(), func(service string) bool { return s.callRateOf(service) >= leastRate })
}

func (s *Story) allowsWitness() bool { return !s.ForbidsWitness && s.Ramp != shortestPlan }

// setRule publishes the gray rule of [Story.Rule].
func (w *world) setRule() {
	color, percent, _ := strings.Cut(w.Rule, ":")
	condition := "chance: " + percent
	if percent == "hard" {
		condition = "attribute: " + strings.ToLower(hardHeader) + `, in: ["true"]`
	}
	rule := fmt.Sprintf("entry: [{name: last-week, color: %s, when: [{%s}]}]\n", color, condition)
	if !w.command("gray", "set", channelName, w.writeFile("gray.yaml", rule)) {
		w.judge.breaks(invalid, "the rule %q was refused", w.Rule)
	}
}

// drawPlan leaves fields of the plan out, adds a gray rule, or lets the operator ignore questions. It keeps the
// stories whose one cause of harm the judge knows.
func (s *Story) drawPlan(r *rand.Rand) {
	if s.Unattended || s.hasDecay() {
		return
	}
	s.ForbidsWitness = r.IntN(2) == 0
	if r.IntN(10) == 0 {
		s.Ramp = oneOf(r, "steps", "steps", shortestPlan)
	}
	if r.IntN(8) == 0 && s.Capacity == 0 && s.Guarded == "" && s.Ramp != shortestPlan {
		s.Rule = oneOf(r, "green:100", "green:100", "green:80", "blue:50", "blue:100")
	}
	if r.IntN(4) == 0 {
		s.IgnoresQuestions = 5 * time.Minute
	}
}
