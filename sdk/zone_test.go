package sdk

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
)

// TestUnknownTimeZoneIsReported: a condition with an unknown time zone matches nothing in this
// process, but may match in others. The process must report this.
func TestUnknownTimeZoneIsReported(t *testing.T) {
	at := func(zone string) []condition.Condition {
		return []condition.Condition{{Not: &condition.Condition{Time: &condition.Window{From: "09:00", To: "17:00", Zone: zone}}}}
	}
	rules := func(zone string) *Rules {
		ix := Index{Lanes: map[string]Lane{"f-1": {Services: []string{"order"}, When: at(zone)}}}
		return NewRules(FromSource, ix, []*Channel{channel(withEntryRules(EntryRule{Name: "office", Color: Blue, When: at(zone)}))})
	}
	if p := rules("Asia/Shanghai").Problems(); len(p) > 0 {
		t.Errorf("a known zone: %v", p)
	}
	var got []string
	for _, p := range rules("Nowhere/Land").Problems() {
		got = append(got, p.String())
	}
	const why = "condition \"it is 09:00 to 17:00 in Nowhere/Land\" never matches in this process: unknown time zone Nowhere/Land"
	if want := []string{"channel shop: entry[0].when: " + why, "index: lanes.f-1.when: " + why}; !slices.Equal(got, want) {
		t.Errorf("problems\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// TestTimeZoneDataIsEmbedded: images built FROM scratch contain no time zone data.
func TestTimeZoneDataIsEmbedded(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", ".").Output()
	if err != nil {
		t.Skipf("no go command: %v", err)
	}
	if !slices.Contains(strings.Fields(string(out)), "time/tzdata") {
		t.Error("package sdk does not link time/tzdata")
	}
}
