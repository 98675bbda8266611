package preflight

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write the list into docs/troubleshooting.md and docs/reference/checks.md")

func TestEachRowIsComplete(t *testing.T) {
	isUsed := map[string]bool{}
	for _, c := range List {
		if isUsed[c.Code] || !regexp.MustCompile(`^[a-z]+(-[a-z]+)*$`).MatchString(c.Code) {
			t.Errorf("the code %q is used twice, or has other signs than letters and hyphens", c.Code)
		}
		isUsed[c.Code] = true
		if c.Fault == "" || c.Remedy == "" || c.WhyNot == "" || c.Effects == (Effects{}) {
			t.Errorf("%s: got %+v, want a fault, a remedy, an effect and the reason for the empty cells", c.Code, c)
		}
	}
}

func TestLintAndPlanForeseeWhatStopsApply(t *testing.T) {
	for _, c := range List {
		begin := c.Effects[Begin]
		if begin != Wait && begin != Refuse {
			if c.Effects[Plan] > Warn {
				t.Errorf("%s: plan would announce a stop that does not come", c.Code)
			}
			continue
		}
		if c.Effects[Plan] != begin && (c.Effects[Plan] != None || !strings.Contains(c.WhyNot, "`plan`")) {
			t.Errorf("%s: got the effect %d in plan, want %d or the reason why plan cannot know", c.Code, c.Effects[Plan], begin)
		}
		if c.Effects[Lint] == None && !strings.Contains(c.WhyNot, "`lint`") {
			t.Errorf("%s: want an effect in lint, or the reason why lint cannot know", c.Code)
		}
	}
}

func TestNoCheckStopsAWayBack(t *testing.T) {
	for _, c := range List {
		// Traffic for a colour without processes would not take users back.
		if back := c.Effects[Back]; back == Refuse || back == Wait && c.Code != "colour-down" {
			t.Errorf("%s: got the effect %d on the way back", c.Code, back)
		}
	}
}

func TestEmptySnapshotHasNoFindings(t *testing.T) {
	for at := range momentCount {
		if found := Run(&Snapshot{}, at); len(found) > 0 {
			t.Errorf("moment %d: got %s, want nothing", at, found)
		}
	}
}

const updateCommand = "go test ./internal/control/preflight -update"

func TestPagesMatchTheList(t *testing.T) {
	remedies := "| code | fault | remedy |\n|---|---|---|\n"
	effects := "| code | lint | plan | begin | drain | deployed | open | share | finish | back | why not at the other moments |\n" + strings.Repeat("|---", int(momentCount)+2) + "|\n"
	for _, c := range List {
		remedies += fmt.Sprintf("| `%s` | %s | %s |\n", c.Code, c.Fault, c.Remedy)
		effects += fmt.Sprintf("| `%s` |", c.Code)
		for _, effect := range c.Effects {
			effects += []string{None: "", Warn: " warns", Wait: " waits", Refuse: " refuses", FailAtEnd: " fails"}[effect] + " |"
		}
		effects += " " + c.WhyNot + " |\n"
	}
	const start, end = "<!-- checks: written by " + updateCommand + " -->\n\n", "\n<!-- end of checks -->"
	for path, want := range map[string]string{"../../../docs/troubleshooting.md": remedies, "../../../docs/reference/checks.md": effects} {
		text, err := os.ReadFile(path)
		before, rest, hasStart := strings.Cut(string(text), start)
		got, after, hasEnd := strings.Cut(rest, end)
		switch {
		case err != nil || !hasStart || !hasEnd:
			t.Errorf("%s: got the error %v, want the lines %q and %q", path, err, start, end)
		case got != want && !*update:
			t.Errorf("%s is out of date: %s", path, updateCommand)
		case got != want:
			if err := os.WriteFile(path, []byte(before+start+want+end+after), 0o644); err != nil {
				t.Error(err)
			}
		}
	}
}
