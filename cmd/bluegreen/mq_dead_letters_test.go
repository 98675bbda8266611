package main

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
)

func TestLintAndPlanNameReadersOfDeadLetters(t *testing.T) {
	const base, blue, green = "%DLQ%stock", "%DLQ%stock__blue", "%DLQ%stock__green"
	onBroker := func(f *testFleet) {
		f.reportGroup(inventory.GroupState{DeadLetterReaders: []inventory.DeadLetterReader{{Group: "alarm", MissingTopics: []string{blue, green}}}})
	}
	file := planWith(t, "")
	for name, c := range map[string]struct {
		plant func(*testFleet)
		want  []string // nil: no finding
	}{
		"without the SDK":      {onBroker, []string{"group alarm reads the dead letters of group stock; after a migration", ": " + blue + ", " + green}},
		"one topic is missing": {func(f *testFleet) { f.consume("payment", "alarm", base, blue) }, []string{"exist: " + green}},
		"migrated": {func(f *testFleet) {
			onBroker(f)
			f.report("order", inventory.Section, `{"groups": {"stock": {"topics": {"orders": {"colors": true}}}}}`)
		}, []string{"of group stock, but misses"}},
		"the reader reports newer topics": {func(f *testFleet) { onBroker(f); f.consume("payment", "alarm", base, blue, green) }, nil},
		"another group":                   {func(f *testFleet) { f.consume("payment", "alarm", base+"s") }, nil},
		"an ordered group is never migrated": {func(f *testFleet) {
			onBroker(f)
			f.report("order", inventory.SubscriberSection, `{"group": "stock", "mode": "ordered"}`)
		}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			withFleet(t, func(t *testing.T, f *testFleet) {
				f.consume("order", "stock", "orders")
				c.plant(f)
				for _, command := range []string{"lint", "plan " + file} {
					out := f.mustRun(command)
					if got := strings.Count(out, "[dead-letter-reader]"); got != min(1, len(c.want)) {
						t.Errorf("%s: got %d findings in\n%s", command, got, out)
					}
					for _, want := range c.want {
						if !strings.Contains(out, want) {
							t.Errorf("%s: got\n%swant %q", command, out, want)
						}
					}
				}
			})
		})
	}
}
