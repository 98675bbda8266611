package main

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/report/environments"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// completeRelease deploys v2 to both colours, and reports whether the release has completed.
func (f *testFleet) completeRelease(a *runningApply) bool {
	for _, color := range sdk.Colors {
		f.Upgrade(color, "v2")
		if f.run("promote checkout"); !f.awaitOperator(a) {
			break
		}
	}
	a.end()
	f.t.Logf("apply:\n%s", a.output.String())
	return f.release().State.Status == record.Completed
}

func isGreen(id sdk.Identity) bool { return id.Color == sdk.Green }

func TestMixedEnvironmentsWithAReason(t *testing.T) {
	tier.Slow(t)
	const code = "mixed-environments"
	file := planWith(t, "")
	for name, c := range map[string]struct {
		prepare func(*testFleet)
		want    string
	}{
		"declared": {func(f *testFleet) {
			f.registerIn("order", isGreen)
			f.report("order/blue", environments.Section, `["LIVE", "TEST"]`)
		}, ""},
		"released by an earlier version": {func(f *testFleet) {
			f.completeRelease(f.startApply(file))
			f.registerIn("order", isGreen)
		}, warns},
		"released, and all processes replaced": {func(f *testFleet) {
			f.registerIn("order", isGreen)
			f.completeRelease(f.startApply(file, "--force"))
			time.Sleep(time.Minute)
			restart := time.Now()
			f.edit("order", func(r *sdk.Report) { r.Identity.Host, r.Identity.Start = "new-"+r.Identity.Host, restart })
		}, warns},
		"joined after the release": {func(f *testFleet) {
			f.completeRelease(f.startApply(file))
			time.Sleep(time.Minute)
			f.start("order", sdk.Green, "v2")
			f.registerIn("order", func(id sdk.Identity) bool { return id.PID == 200 })
		}, refuses},
	} {
		t.Run(name, func(t *testing.T) {
			withFleet(t, func(t *testing.T, f *testFleet) {
				c.prepare(f)
				time.Sleep(time.Minute)
				next := planWith(t, "release: r2")
				expectEffect(t, "lint", f.effectInLint(code), c.want)
				expectEffect(t, "plan", f.effectInPlan(code, next), c.want)
				a := f.startApply(next)
				if isWaiting := f.release() != nil && f.release().State.Status == record.Waiting; isWaiting == (c.want == refuses) {
					t.Errorf("apply has drained blue: %t\n%s", isWaiting, a.output.String())
				}
			})
		})
	}
}

func TestReferenceWithoutAProviderMayBeIntended(t *testing.T) {
	const gap = `[{"name": "shop.Coupons:1"}]`
	refersTo := func(references string) func(*testFleet) {
		return func(f *testFleet) { f.report("order/green", inventory.Section, `{"references": [`+references+`]}`) }
	}
	for name, c := range map[string]struct {
		plan    string
		oldCode func(*testFleet)
		isHeld  bool
	}{
		"the old code has the gap":     {oldCode: func(f *testFleet) { f.report("order/green", inventory.UnresolvedSection, gap) }},
		"the plan declares it":         {plan: "optionalReferences: [shop.Coupons]", oldCode: refersTo("")},
		"the old code does not say":    {oldCode: refersTo(`"shop.Coupons:1"`)},
		"the old code has another one": {oldCode: refersTo(`"shop.Coupons"`), isHeld: true},
	} {
		t.Run(name, func(t *testing.T) {
			file := planWith(t, c.plan)
			withFleet(t, func(t *testing.T, f *testFleet) {
				f.report("order/blue", inventory.UnresolvedSection, gap)
				c.oldCode(f)
				isCompleted := f.completeRelease(f.startApply(file))
				if doc, _ := sdk.ParseChannel(f.document()); isCompleted == c.isHeld || c.isHeld && doc.Share.Blue > 0 {
					t.Errorf("got the share %+v, completed: %t; want the release held: %t", doc.Share, isCompleted, c.isHeld)
				}
			})
		})
	}
}

func TestTableNamesOnlyTheServiceWithItsOldProgram(t *testing.T) {
	file := planWith(t, "")
	withFleet(t, func(t *testing.T, f *testFleet) {
		f.report("order", inventory.ProgramSection, `"linux/amd64 a"`)
		f.edit("payment", func(r *sdk.Report) {
			r.Sections = map[string][]json.RawMessage{inventory.ProgramSection: {json.RawMessage(`"linux/amd64 ` + r.Identity.Version + `"`)}}
		})
		if !f.completeRelease(f.startApply(file)) {
			t.Fatal("the notice has stopped the release")
		}
		_, out, _ := f.run("status checkout")
		if got := f.release().Facts.SameProgram; !slices.Equal(got, []string{"order"}) || strings.Count(out, "same program as before") != 1 {
			t.Errorf("got %q and\n%s\nwant one note, for order", got, out)
		}
	})
}

func jobWithSchedule(schedule string) string {
	return `{"jobs": {"bill": "1 items, ` + schedule + ` Z/Z"}}`
}

func TestReleaseOnlyWarnsOfAQuartzSchedule(t *testing.T) {
	tier.Slow(t)
	file := planWith(t, "")
	for name, c := range map[string]struct {
		oldCode, newCode string
		warns            bool
	}{
		"added":                 {"0 0 11 ? * THU", "0 0 11 ? * 5", true},
		"another day":           {"0 0 11 ? * 4", "0 0 11 ? * 5", true},
		"the same day":          {"0 0 11 ? * 5", "0 0 12 ? * 5", true},
		"corrected":             {"0 0 11 ? * 4", "0 0 11 ? * THU", false},
		"the syntax of crontab": {"0 11 * * 4", "0 11 * * 5", false},
	} {
		t.Run(name, func(t *testing.T) {
			withFleet(t, func(t *testing.T, f *testFleet) {
				f.edit("order", func(r *sdk.Report) {
					schedule := map[string]string{"v1": c.oldCode, "v2": c.newCode}[r.Identity.Version]
					r.Sections = map[string][]json.RawMessage{inventory.Section: {json.RawMessage(jobWithSchedule(schedule))}}
					r.Caps = append(slices.Clip(r.Caps), inventory.Section)
				})
				a := f.startApply(file)
				isCompleted := f.completeRelease(a)
				if warns := strings.Contains(a.output.String(), "5 means FRI here, but THU in Quartz"); !isCompleted || warns != c.warns {
					t.Errorf("got completed %t and a warning %t, want a completed release and a warning %t", isCompleted, warns, c.warns)
				}
			})
		})
	}
}
