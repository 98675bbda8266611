package stories

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	commandInJournal = regexp.MustCompile(`(?m)^ *[\d.]+ (?:(\$ bluegreen (plan|apply|status|promote|rollback|report|panel) .*|\$ bluegreen .*)|    (plan|apply|status|promote|rollback|report|panel)(/\d+): (.*))$`)
	planPath         = regexp.MustCompile(`\S+/(\w+\.yaml)`)
	randomID         = regexp.MustCompile(`\b[0-9a-f]{32}\b`)
	// longWait matches the lines after 30 s without an event, which a wait of about that length has only in some runs, and
	// what a colleague reads then. [checkDisplays] compares these with each other.
	longWait = regexp.MustCompile(`(?m)^… .*\n(    .*\n)*|^\$ bluegreen (panel .*|status .* --by colleague)\n([^$].*\n)*`)
	// varyingFigure matches times and counts, which differ between runs, and percentages, which must not.
	varyingFigure = regexp.MustCompile(`\b\d[\d.,:ms]*%?`)
	// padding matches the space after a count in a table, which depends on its digits.
	padding = regexp.MustCompile(`(\d)  +`)
	// failedWork matches the names of the same failures. A service or its caller may be the first to report them.
	failedWork = regexp.MustCompile(`(requests|incoming calls|calls) failed on`)
	// onlyOperation matches the only operation of a service, which a verdict names only with enough requests.
	onlyOperation = regexp.MustCompile(`(worse: order) GET /order`)
	// eitherColor matches the figures of a bystander that fails on both colours.
	eitherColor = regexp.MustCompile(`(pay: \d+ of \d+ requests failed on) (?:blue|green)`)
	// chanceComparison matches the reactions to such a bystander: one colour may seem worse at any moment, by chance.
	chanceComparison = regexp.MustCompile(`(?m)^.*(has a suspicion|no longer suspects|gives \w+ \d+%|after a finding).*\n|` +
		`^\$ bluegreen status shop\nshop: release v2 is (running|holding)(?s:.*?)exit code 9\n`)
	// firstEvidence matches what the first reports of a fault decide: the operation, the process and the number of
	// examples. The label and the service stay.
	firstEvidence = regexp.MustCompile(`((?:suspicion|looks worse|possibly worse[^:]*|the ramp probably stops new code)):? (\w+).*\n(example: .*\n)*`)
)

// terminalOf returns what the operator has typed and read in a story. Each command has its own terminal.
func terminalOf(journal string) string {
	type terminal struct{ command, id, text string }
	var all []terminal
	for _, m := range commandInJournal.FindAllStringSubmatch(journal, -1) {
		if typed, command := m[1], m[2]; typed != "" {
			all = append(all, terminal{command: command, text: typed + "\n"})
			continue
		}
		i := slices.IndexFunc(all, func(t terminal) bool { return t.command == m[3] && (t.id == m[4] || t.id == "") })
		all[i].id = m[4]
		all[i].text += m[5] + "\n"
	}
	var text strings.Builder
	for _, t := range all {
		text.WriteString(t.text)
	}
	return planPath.ReplaceAllString(text.String(), "$1")
}

// withoutChance removes what differs between the runs of one story.
func withoutChance(text string) string {
	text = failedWork.ReplaceAllString(longWait.ReplaceAllString(text, ""), "requests failed on")
	if eitherColor.MatchString(text) {
		text = chanceComparison.ReplaceAllString(eitherColor.ReplaceAllString(text, "$1 either"), "")
	}
	text = onlyOperation.ReplaceAllString(text, "$1")
	text = firstEvidence.ReplaceAllString(text, "$1: $2\n")
	text = randomID.ReplaceAllString(text, "ID")
	text = padding.ReplaceAllString(text, "$1  ")
	return varyingFigure.ReplaceAllStringFunc(text, func(figure string) string {
		if strings.HasSuffix(figure, "%") {
			return figure
		}
		return "N"
	})
}

func TestWholeOutput(t *testing.T) {
	for name, tt := range map[string]struct{ story, hold string }{
		"good":   {"", "20s"},
		"abort":  {"bad:order-fails@start", "2m"},
		"outage": {"unattended=true database:100/35s@last-watch+3s", "20s"},
	} {
		t.Run(name, func(t *testing.T) {
			s := parse(t, "services=1 processes=1 rate=12 "+tt.story)
			s.Plan = "ramp: {steps: [50], hold: " + tt.hold + "}"
			s.FailsFast = true
			compareWithGoldenFile(t, name, tell(t, s, 1).Journal)
		})
	}
}

// TestOutputOfANight has all that an operator reads: plan, apply, status at each stop and each suspicion, and the report.
// It also has status and the panel during each long wait.
func TestOutputOfANight(t *testing.T) {
	const ramp = "ramp: {steps: [50], hold: auto}\n"
	const manual = "verify: {manual: true}\n"
	const acceptance = ramp + manual
	// After a hotfix of stock, the hold does not wait for order. If it ended as soon as stock has enough requests, order
	// would have enough only by chance. Both need about 50 s.
	const longHold = "ramp: {steps: [50], hold: 90s, maxHold: 5m}\n"
	for name, tt := range map[string]struct{ story, plan string }{
		"slow-deployment": {"train=5 deploy=slow", ramp},
		"queued-restarts": {"train=14 deploy=early", ramp},
		"acceptance":      {"train=5", acceptance},
		"bystander":       {"train=5 stale:pay@share-blue", acceptance},
		"suspicion":       {"services=1 rate=2 bad:order-fails@start", "ramp: {steps: [10], hold: auto}\n"},
		"hotfix":          {"train=5 hotfix:stock@waiting+30s", longHold + manual},
	} {
		t.Run(name, func(t *testing.T) {
			s := parse(t, "processes=1 rate=6 "+tt.story)
			s.Plan, s.FollowsAdvice = tt.plan, true
			journal := tell(t, s, 1).Journal
			if blockers := checkDisplays(t, journal); blockers == 0 && name == "queued-restarts" {
				t.Error("got no blocker to compare")
			}
			compareWithGoldenFile(t, "night-"+name, journal)
		})
	}
}

func compareWithGoldenFile(t *testing.T, name, journal string) {
	t.Helper()
	got := terminalOf(journal)
	path := filepath.Join("testdata", name+".golden")
	if *updateFlag {
		if err := os.WriteFile(path, []byte(got), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	gotLines, wantLines := strings.Split(withoutChance(got), "\n"), strings.Split(withoutChance(string(want)), "\n")
	for i := range min(len(gotLines), len(wantLines)) { // the last line of both is empty
		if gotLines[i] != wantLines[i] {
			t.Fatalf("%s: got the line\n%s\nwant\n%s\nif it is right, run the test with -update", path, gotLines[i], wantLines[i])
		}
	}
}
