package stories

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

// mutantVariable selects a mutant in the program of [buildMutants], so that one build serves all of them.
const mutantVariable = "BLUEGREEN_MUTANT"

// seedsWithAllOrdeals is a number of consecutive seeds that draw each ordeal.
const seedsWithAllOrdeals = 120

// insertion is a statement that a mutant runs at the start of a function of the product.
type insertion struct{ file, function, statement string }

// mutant is a fault of the product that the judge must catch.
type mutant struct {
	name       string
	insertions []insertion
	args       []string // select the tests that must fail
	want       []string // patterns of their output
}

// withoutRow returns the mutant that reacts to nothing in a phase.
func withoutRow(phase, story, want string) mutant {
	empty := insertion{"internal/control/response/decide.go", "Decide", "Table[" + phase + "] = nil"}
	return mutant{"the table lacks the row " + phase, []insertion{empty}, randomStoryWith(story), []string{"BROKEN in 1 stories: " + want}}
}

var mutants = []mutant{
	withoutRow("FirstDrain", `capacity=27 `, "a half that is too small"),
	withoutRow("FirstDeployment", `rate=8 .* database:100/1m0s@deploy-blue`, "harm not announced"),
	withoutRow("Ramp", `rate=8 .* bad:order-fails@share-blue`, "users stayed on bad code"),
	withoutRow("FullLoad", `rate=8 .* bad:order-fails@drain-green`, "bad code not stopped"),
	withoutRow("SecondDeployment", `rate=8 .* database:100/1m0s@deploy-green`, "harm not announced"),
	withoutRow("SecondColor", `rate=8 .* bad:order-green-fails`, "users stayed on bad code"),
	withoutRow("LastWatch", `rate=8 .* bad:order-fails@last-watch`, "users stayed on bad code"),
	{
		name:       "the runner keeps a bad witness",
		insertions: []insertion{{"internal/control/verdict/baseline/contrast.go", "Contrast", "return strongest"}},
		args:       randomStoryWith(`old:fails`),
		want:       []string{"a move of the runner did harm", "a witness cost more than it saved"},
	},
	{
		name: "the runner aborts every ramp",
		insertions: []insertion{
			{"internal/control/response/decide.go", "decide", `if d.Phase == Ramp { return d.convict(textRelapse.New()) }`},
		},
		args: []string{"-test.run=TestRandomStories", "-n=20", "-shrink=false"},
		want: []string{`good code was aborted: in \d+ of 20 stories; want at most`},
	},
	{
		name: "the verdict finds nothing",
		insertions: []insertion{
			{"internal/control/verdict/decide/table.go", "applyTable", "return compare.Ignored, 0"},
			{"internal/control/verdict/baseline/harm.go", "Compare", "return nil"},
			{"internal/control/verdict/baseline/sums.go", "Excess", "return strongest"},
		},
		args: []string{"-test.run=TestNamedStories/^(failing_code|late_failures_at_two_requests_a_second)$"},
		want: []string{`got a stop by .*, want the verdict`, `got \d+ harmed requests, want at most`, "got a stop by nobody, want the baseline"},
	},
	{
		name: "the timeline says that users are well",
		insertions: []insertion{
			{"internal/control/status/timeline/users.go", "users", "return Users{State: AsBefore}, bystanders"},
		},
		args: []string{"-test.run=TestRandomStories", "-n=2", "-shrink=false", "-story=processes=1 unattended=true bad:stock-fails@deploy-green"},
		want: []string{"timeline is untrue"},
	},
	{
		name:       "a job replaces any stopped release",
		insertions: []insertion{{"internal/control/release/job.go", "checkMayTakeOver", "return nil"}},
		args:       []string{"-test.run=TestNamedDays/^other_teams_meet"},
		want:       []string{"a command changed a service that it has not named", "a job ended a pause"},
	},
	{
		name:       "no job goes first",
		insertions: []insertion{{"internal/control/release/job.go", "Urgency", `return ""`}},
		args:       []string{"-test.run=TestNamedDays/^a_revert_and_a_fix"},
		want:       []string{"a way back waited behind a job that had not begun"},
	},
	{
		name:       "a repeated job deploys again",
		insertions: []insertion{{"internal/control/release/job.go", "refuseOlderJob", "return nil"}},
		args:       []string{"-test.run=TestNamedDays/^old_jobs"},
		want:       []string{"a service is not on its newest version"},
	},
	{
		name: "a repeated job exits 0 at once",
		insertions: []insertion{
			{"internal/control/release/job.go", "BeginsAgain", "return false"},
			{"internal/control/release/repeat.go", "CheckRepeat", "return nil, nil"},
		},
		args: []string{"-test.run=TestNamedDays/^old_jobs"},
		want: []string{"a command exited 0 without its result"},
	},
}

func TestJudgeCatchesMutants(t *testing.T) {
	tier.Processes(t)
	program := buildMutants(t)
	for _, m := range mutants {
		t.Run(m.name, func(t *testing.T) {
			out, err := m.run(t, program, m.args...)
			if err == nil {
				t.Error("got stories that pass, want a failure")
			}
			for _, pattern := range m.want {
				if !regexp.MustCompile(pattern).Match(out) {
					t.Errorf("got no finding %q", pattern)
				}
			}
			if t.Failed() {
				t.Logf("the output was:\n%s", out)
			}
		})
	}
}

// run runs tests of the program of [buildMutants] with the mutant.
func (m mutant) run(t *testing.T, program string, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(t.Context(), program, append(args, "-journals", t.TempDir())...)
	cmd.Env = append(os.Environ(), mutantVariable+"="+m.name, "GOMAXPROCS=1")
	return cmd.CombinedOutput()
}

// TestMutantsNeedTheirOrdeals shows a known fault of the stories themselves. Like [TestKnownFaults], it never passes.
func TestMutantsNeedTheirOrdeals(t *testing.T) {
	tier.Processes(t)
	const fault = "random stories may miss a mutant of the response without the ordeal that was written for it"
	if !soak.On() {
		t.Skipf("known fault, which make soak shows: %s", fault)
	}
	if !mutantSurvivesWithoutOrdeals(t) {
		t.Fatalf("got no sign of the fault %q; if it is mended, remove this test", fault)
	}
	t.Skipf("known fault: %s", fault)
}

// mutantSurvivesWithoutOrdeals reports whether a mutant passes all other stories of the seeds that have the ordeals.
func mutantSurvivesWithoutOrdeals(t *testing.T) bool {
	program := buildMutants(t)
	return slices.ContainsFunc(mutants, func(m mutant) bool {
		for seed := 1; seed < seedsWithAllOrdeals; seed += world.OrdealInterval {
			count := min(world.OrdealInterval-1, seedsWithAllOrdeals+1-seed)
			if _, err := m.run(t, program, "-test.run=TestRandomStories", "-shrink=false", fmt.Sprint("-seed=", seed), fmt.Sprint("-n=", count)); err != nil {
				t.Logf("%s: a story from seed %d on fails", m.name, seed)
				return false
			}
		}
		t.Logf("%s: no story fails", m.name)
		return true
	})
}

// buildMutants compiles the tests of this package with all insertions, and returns the path of the program.
func buildMutants(t *testing.T) string {
	t.Helper()
	dir, replacements := t.TempDir(), map[string]string{}
	write := func(name string, content []byte) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	for _, m := range mutants {
		for _, in := range m.insertions {
			path, err := filepath.Abs(filepath.Join("../../../..", in.file))
			if err != nil {
				t.Fatal(err)
			}
			replacements[path] = write(strings.ReplaceAll(in.file, "/", "-"), in.apply(t, cmp.Or(replacements[path], path), m.name))
		}
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replacements})
	if err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(dir, "mutants.test")
	build := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", "-overlay", write("overlay.json", overlay), "-o", program, ".")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", build, err, out)
	}
	return program
}

// apply returns the text of the file with the statement, which runs only in the named mutant.
func (in insertion) apply(t *testing.T, path, mutant string) []byte {
	t.Helper()
	source, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	text := string(source)
	signatures := regexp.MustCompile(`(?m)^func (\(.*?\) )?`+in.function+`\(.*\{\n`).FindAllString(text, -1)
	if len(signatures) != 1 {
		t.Fatalf("%s: got %d functions %s, want one; move the mutant with the code", in.file, len(signatures), in.function)
	}
	statement := fmt.Sprintf("if mutantos.Getenv(%q) == %q { %s }\n", mutantVariable, mutant, in.statement)
	text = strings.Replace(text, signatures[0], signatures[0]+statement, 1)
	if strings.Contains(text, "import mutantos") {
		return []byte(text)
	}
	clause := regexp.MustCompile(`(?m)^package \w+\n`).FindString(text)
	return []byte(strings.Replace(text, clause, clause+"import mutantos \"os\"\n", 1))
}
