package schedule

import (
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

const (
	repositoryRoot = "../.."
	modulePath     = "github.com/bluegreen-go/bluegreen"
	// longForm is the switch of a run without -short.
	longForm = "no -short"
)

// run is one call of go test, or of a program that stands for it.
type run struct {
	program  string   // go, suites or stories
	folder   string   // from the root of the repository
	packages []string // folders from the root; each may end with /...
	excepted []string
	flags    map[string]string
	switches []string // the names of its variables and flags
}

var (
	flagsWithoutValue = []string{"-short", "-race", "-v", "-except"}
	command           = regexp.MustCompile(`(?m)^(make|go test|\.ci/run) .*`)
)

// runsOf returns the runs of a command of the shell.
func runsOf(t *testing.T, command string) (runs []run) {
	t.Helper()
	root, err := filepath.Abs(repositoryRoot)
	must(t, err)
	cmd := exec.CommandContext(t.Context(), "tools/schedule/testdata/dry-run.sh", command)
	cmd.Dir, cmd.Stderr = root, t.Output()
	cmd.Env = slices.DeleteFunc(cmd.Environ(), func(v string) bool { return strings.HasPrefix(v, "BLUEGREEN_") || strings.HasPrefix(v, "MAKE") })
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("the dry run of %q: %v", command, err)
	}
	for line := range strings.Lines(string(out)) {
		runs = append(runs, parseRun(strings.Split(strings.TrimSuffix(strings.TrimPrefix(line, root), "\t\n"), "\t")))
	}
	return runs
}

func parseRun(words []string) run {
	r := run{program: words[2], folder: path.Join(".", words[0]), flags: map[string]string{}, switches: strings.Fields(words[1])}
	var patterns []string
	for args := words[3:]; len(args) > 0; args = args[1:] {
		if !strings.HasPrefix(args[0], "-") {
			patterns = append(patterns, args[0])
			continue
		}
		name, value, hasValue := strings.Cut(strings.Replace(args[0], "-test.", "-", 1), "=")
		if !hasValue && !slices.Contains(flagsWithoutValue, name) {
			value, args = args[1], args[1:]
		}
		r.flags[name], r.switches = value, append(r.switches, name)
	}
	r.folder = path.Join(r.folder, r.flags["-C"])
	for _, p := range patterns {
		if rest, isImportPath := strings.CutPrefix(p, modulePath); isImportPath {
			r.packages = append(r.packages, path.Join(".", rest))
		} else {
			r.packages = append(r.packages, path.Join(r.folder, p))
		}
	}
	switch {
	case r.program == "suites" && (r.packages == nil || r.has("-except")):
		r.packages, r.excepted = []string{r.folder + "/..."}, r.packages
	case r.packages == nil:
		r.packages = []string{r.folder}
	}
	if !r.has("-short") {
		r.switches = append(r.switches, longForm)
	}
	return r
}

func (r run) has(name string) bool { return slices.Contains(r.switches, name) }

// selects reports whether the packages and the patterns of the run include the test.
func (r run) selects(c testCase) bool {
	matchesFolder := func(pattern string) bool {
		parent, isTree := strings.CutSuffix(pattern, "...")
		return c.folder == pattern || isTree && strings.HasPrefix(c.folder+"/", parent) && moduleOf(r.folder) == c.module
	}
	matchesName := func(pattern string) bool { // a pattern with a slash selects only some subtests
		return !strings.Contains(pattern, "/") && regexp.MustCompile(pattern).MatchString(c.name)
	}
	return slices.ContainsFunc(r.packages, matchesFolder) && !slices.ContainsFunc(r.excepted, matchesFolder) &&
		matchesName(r.flags["-run"]) && (r.flags["-skip"] == "" || !matchesName(r.flags["-skip"])) &&
		(r.program == "stories" || r.flags["-run"] != "" || !strings.HasSuffix(c.folder, "/stories")) // its TestMain has another default
}

// executes reports whether the run selects the test, and has a switch for each of its conditions.
func (r run) executes(c testCase) bool {
	return r.selects(c) && !slices.ContainsFunc(c.conditions, func(k condition) bool { return !slices.ContainsFunc(k.switches, r.has) })
}

// moduleOf returns the folder of the nearest go.mod.
func moduleOf(folder string) string {
	for ; folder != "."; folder = path.Dir(folder) {
		if _, err := os.Stat(filepath.Join(repositoryRoot, folder, "go.mod")); err == nil {
			break
		}
	}
	return folder
}

type workflow struct {
	On   struct{ Schedule []any }
	Jobs map[string]struct {
		Env      map[string]string
		Strategy struct{ Matrix map[string][]any }
		Steps    []struct{ Run string }
	}
}

// commandsOf returns the commands of a workflow that may run tests, for each row of its matrices.
func commandsOf(t *testing.T, file string) (commands []string, isScheduled bool) {
	t.Helper()
	text, err := os.ReadFile(file)
	must(t, err)
	var w workflow
	must(t, yaml.Unmarshal(text, &w))
	for _, job := range w.Jobs {
		exports := ""
		for name, value := range job.Env {
			exports += fmt.Sprintf("export %s=%q; ", name, value)
		}
		for _, step := range job.Steps {
			for _, script := range expandMatrix(step.Run, job.Strategy.Matrix) {
				for _, line := range command.FindAllString(script, -1) {
					commands = append(commands, exports+line)
				}
			}
		}
	}
	return commands, len(w.On.Schedule) > 0
}

// expandMatrix returns the script for each row of a matrix with one dimension.
func expandMatrix(script string, matrix map[string][]any) (scripts []string) {
	for key, rows := range matrix {
		for _, row := range rows {
			values, isMapping := row.(map[string]any)
			if !isMapping {
				values = map[string]any{key: row}
			}
			expanded := script
			for name, value := range values {
				expanded = strings.ReplaceAll(expanded, "${{ matrix."+name+" }}", fmt.Sprint(value))
			}
			scripts = append(scripts, expanded)
		}
	}
	if matrix == nil {
		return []string{script}
	}
	return slices.Compact(scripts)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
