package world

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// program is what one version of the code consists of, in addition to [Story.Services].
type program struct {
	callee string                   // a further service, which order calls
	groups map[string]subscriptions // by base group; the last service runs them
	sends  []string                 // TOPIC/TAG of the messages that a call of order sends
	jobs   map[string]string        // schedules by name; the last service runs them
}

// subscriptions has a selector for each topic: "*", or tags, or "SQL " and an expression that names its tags.
type subscriptions map[string]string

func (s subscriptions) selects(m *message) bool {
	return s[m.topic] == "*" || strings.Contains(s[m.topic], m.tag)
}

// change is the old and the new program of a release.
type change struct {
	old, new     *program
	work         string // the workload that it needs
	expect       string // what the plan declares to the gate health; SERVICE is the last service
	isUnmigrated bool   // the plan does not migrate the subscriptions
	isRefused    bool   // the new code gets no traffic until the operator migrates its subscriptions
}

// changes has the values of [Story.Differs].
var changes = func() map[string]change {
	const every20s = "TZ=UTC */20 * * * * *"
	vary := func(groups map[string]subscriptions, sends ...string) *program {
		return &program{groups: groups, sends: append(sends, "orders/paid"), jobs: map[string]string{"reprice": every20s}}
	}
	paid := vary(map[string]subscriptions{"billing": {"orders": "paid"}})
	refunds := vary(map[string]subscriptions{"billing": {"orders": "paid || refunded"}}, "orders/refunded")
	sql := vary(map[string]subscriptions{"billing": {"orders": "SQL TAGS IN ('paid', 'refunded')"}}, "orders/refunded")
	bills := vary(map[string]subscriptions{"billing": {"orders": "paid", "bills": "*"}}, "bills/due")
	bonus := vary(map[string]subscriptions{"billing": {"orders": "paid"}, "bonus": {"orders": "*"}})
	coupons, points, expire, remind := *paid, *paid, *paid, *paid
	coupons.callee = "coupons"
	points.callee = "points"
	expire.jobs = map[string]string{"expire": every20s, "reprice": every20s}
	remind.jobs = map[string]string{"remind": every20s, "reprice": "TZ=UTC */15 * * * * *"}
	return map[string]change{
		"":                   {old: paid, new: paid},
		"new-tag":            {old: paid, new: refunds, work: "messages", isUnmigrated: true, isRefused: true},
		"dropped-tag":        {old: refunds, new: paid, work: "messages"},
		"sql-selector":       {old: paid, new: sql, work: "messages", isUnmigrated: true, isRefused: true},
		"new-group":          {old: paid, new: bonus, work: "messages"},
		"dropped-group":      {old: bonus, new: paid, work: "messages", expect: "SERVICE bonus unused"},
		"dropped-base-group": {old: bonus, new: paid, work: "messages", expect: "SERVICE bonus unused", isUnmigrated: true},
		"new-topic":          {old: paid, new: bills, work: "messages", isRefused: true},
		"dropped-topic":      {old: bills, new: paid, work: "messages", expect: "order sends bills, SERVICE billing bills unused"},
		"jobs":               {old: &expire, new: &remind, work: "jobs"},
		"services":           {old: &coupons, new: &points},
	}
}()

// drawDifference lets the colours differ in a quarter of the stories.
func (s *Story) drawDifference(r *rand.Rand) {
	if r.IntN(4) == 0 && s.Deploy != deployNothing {
		s.Differs = oneOf(r, append(sortedKeys(changes)[1:], "services", "services", "jobs")...)
	}
}

// addWorkloads adds the workloads of the story, with the one that its difference needs.
func (w *world) addWorkloads() {
	if w.hasNeighborhood() {
		w.workloads = []workload{newConsumers(w)}
		return
	}
	if needed := changes[w.Differs].work; needed != "" && !slices.Contains(w.Work, needed) {
		w.Work = append(slices.Clip(w.Work), needed)
	}
	if w.Train == 0 { // its events change the members
		w.workloads = []workload{membership{w}}
	}
	if w.Gate != "" {
		w.workloads = append(w.workloads, &gatedJob{world: w, hasRun: map[int64]bool{}})
	}
	for _, name := range w.Work {
		w.workloads = append(w.workloads, workloads[name](w))
	}
	if w.Feed != "" {
		w.feed = newFeed(w)
		w.workloads = append(w.workloads, w.feed)
	}
}

func (s *Story) programOf(version string) *program {
	if version == oldVersion {
		return changes[s.Differs].old
	}
	return changes[s.Differs].new
}

// finalProgram returns the program of both colours after a release.
func (w *world) finalProgram() *program {
	return w.programOf(w.fleet.find(w.lastService())[0].installed.Load().(string))
}

// servicesOf returns the services of the channel in a program.
func (s *Story) servicesOf(p *program) []string {
	if p.callee == "" {
		return s.services()
	}
	return append(slices.Clip(s.services()), p.callee)
}

// callees returns the services that the process calls, side by side.
func (p *process) callees() []string {
	callees := p.world.calleesOf(p.host.service)
	if extra := p.world.programOf(p.version).callee; extra != "" && p.host.service == allServices[0] {
		return append(callees, extra)
	}
	return callees
}

// membership declares the difference in the plan, and checks which services the channel has in the end.
type membership struct{ world *world }

func (m membership) planLines(string) string {
	c := changes[m.world.Differs]
	if c.expect != "" {
		return fmt.Sprintf("gates: [{name: health, health: {expect: [%s]}}]", strings.ReplaceAll(c.expect, "SERVICE", m.world.lastService()))
	}
	if c.old.callee == "" || !m.world.rules.Load().Has(c.old.callee) { // an earlier release may have removed it
		return ""
	}
	return fmt.Sprintf("add: [%s]\nremove: [%s]", c.new.callee, c.old.callee)
}

func (membership) start(*process) error { return nil }

func (m membership) judgeEnd() {
	w := m.world
	rules, want := w.rules.Load(), w.servicesOf(w.finalProgram())
	if !hasSameNames(rules.Services, want) || rules.Lacks != nil {
		w.judge.breaks(wrongEnd, "the channel has the services %q and lacks %+v; want %q and no difference", rules.Services, rules.Lacks, want)
	}
	for _, color := range sdk.Colors {
		running := map[string]bool{}
		for _, h := range w.fleet.find("") {
			if h.color == color {
				running[h.service] = true
			}
		}
		if got := slices.Collect(maps.Keys(running)); !hasSameNames(got, want) {
			w.judge.breaks(wrongEnd, "%s runs the services %q; want %q", color, got, want)
		}
	}
}

// checkServices checks that a deployment names the services of its code. A batch names a part of them, and so may
// a deployment after a fault.
func (w *world) checkServices(d *record.Deployment) {
	isFault := func(e Event) bool { return !slices.Contains([]string{"abort", "retry", "give-up", "rollback"}, e.Kind) }
	if w.Differs == "" || w.Deploy == deployInBatches || slices.ContainsFunc(w.Events, isFault) {
		return
	}
	code := changes[w.Differs].new
	if d.Restore {
		code = changes[w.Differs].old
	}
	if want := w.servicesOf(code); !hasSameNames(d.Services, want) {
		w.judge.breaks(wrongEnd, "the deployment of %s names the services %q; want %q", d.Color, d.Services, want)
	}
}

func hasSameNames(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}
