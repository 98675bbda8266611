package schedule

import (
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func TestEachTestRunsSomewhere(t *testing.T) {
	cases, pages := readTestCases(t, repository()), readPages(t)
	if len(cases) < 3000 {
		t.Fatalf("got %d tests, want all of the repository", len(cases))
	}
	landing := runsOf(t, ".ci/run")
	runs := slices.Concat(landing, runsOf(t, `.ci/run $(. .ci/parts; echo "${further[@]}")`))
	files, err := filepath.Glob(repositoryRoot + "/.github/workflows/*.yml")
	must(t, err)
	for _, file := range files {
		if commands, isScheduled := commandsOf(t, file); isScheduled {
			for _, command := range slices.DeleteFunc(commands, func(c string) bool { return strings.Contains(c, ".ci/run") }) {
				runs = append(runs, runsOf(t, command)...)
			}
		}
	}

	for _, c := range cases {
		isMeasurement := slices.ContainsFunc(c.conditions, func(k condition) bool { return k.isMeasurement })
		switch {
		case isMeasurement && regexp.MustCompile(`\b`+c.name+`\b`).MatchString(pages):
		case !slices.ContainsFunc(runs, func(r run) bool { return r.executes(c) }):
			t.Errorf("%s: %s runs nowhere. It needs %v. Add it to .ci/parts or a scheduled workflow; or call it a measurement in its Skip, and name it on a page", c.folder, c.name, c.conditions)
		case (c.countsAllocations || strings.HasPrefix(c.folder, "benchmarks")) && !slices.ContainsFunc(landing, func(r run) bool { return r.executes(c) }):
			t.Errorf("%s: %s tests what the code costs, but does not run before a change lands", c.folder, c.name)
		}
	}
}

// A renamed test would leave a pattern, such as the sample of make race, without notice.
func TestEachNameInAPatternIsATest(t *testing.T) {
	cases := readTestCases(t, repository())
	list := regexp.MustCompile(`^\^Test\(([\w|]+)\)\$$`)
	names := 0
	for _, r := range runsOf(t, "make race") {
		if m := list.FindStringSubmatch(r.flags["-run"]); m != nil {
			for name := range strings.SplitSeq(m[1], "|") {
				if names++; !slices.ContainsFunc(cases, func(c testCase) bool { return c.name == "Test"+name && r.executes(c) }) {
					t.Errorf("make race names Test%s, but does not run it", name)
				}
			}
		}
	}
	if names == 0 {
		t.Error("found no sample in make race")
	}
}

func TestWorkflowOfPullRequestsHasAllParts(t *testing.T) {
	commands, _ := commandsOf(t, repositoryRoot+"/.github/workflows/ci.yml")
	var got []string
	for _, command := range commands {
		if parts, isCI := strings.CutPrefix(command, ".ci/run "); isCI {
			got = append(got, strings.Fields(parts)...)
		}
	}
	text, err := fs.ReadFile(repository(), ".ci/parts")
	must(t, err)
	var defined, listed []string
	for _, m := range regexp.MustCompile(`(?m)^part_(\w+)\(|^\w+=\((.*)\)$`).FindAllStringSubmatch(string(text), -1) {
		defined, listed = append(defined, strings.Fields(m[1])...), append(listed, strings.Fields(m[2])...)
	}
	for what, parts := range map[string][]string{"ci.yml": got, ".ci/run all": listed} {
		if got, want := slices.Sorted(slices.Values(parts)), slices.Sorted(slices.Values(defined)); !slices.Equal(got, want) {
			t.Errorf("%s has the parts %v, want %v", what, got, want)
		}
	}
}

func TestRunNeedsThePackageTheNameAndTheSwitches(t *testing.T) {
	cases := readTestCases(t, fstest.MapFS{"sdk/a_test.go": {Data: []byte(`package a
		const env = "BLUEGREEN_SOAK"
		var runs = flag.Int("runs", 0, "")
		func isLong() bool { return os.Getenv(env) != "" }
		func skipUnlessLong(t *testing.T) { if !isLong() && *runs == 0 { t.Skip() } }
		func TestA(t *testing.T) {
			if _, err := exec.LookPath("java"); err != nil { t.Skip(err) }
			if testing.Short() { t.Skip() }
			skipUnlessLong(t)
		}`)}})
	for command, want := range map[string]bool{
		"BLUEGREEN_SOAK=1 go test ./...":                  true,
		"go test -run A ./sdk -runs 3":                    true,
		"go test ./...":                                   false,
		"BLUEGREEN_SOAK=1 go test -short ./...":           false,
		"BLUEGREEN_SOAK=1 go test ./rpc/...":              false,
		"BLUEGREEN_SOAK=1 go test -C controller ./...":    false,
		"BLUEGREEN_SOAK=1 go test -run B ./...":           false,
		"BLUEGREEN_SOAK=1 go test -run TestA/one ./...":   false,
		"BLUEGREEN_SOAK=1 go test -skip 'TestB|A' ./sdk/": false,
	} {
		if got := runsOf(t, command)[0].executes(cases[0]); got != want {
			t.Errorf("%s: got %t, want %t", command, got, want)
		}
	}
}

// readPages returns the text of all Markdown files.
func readPages(t *testing.T) string {
	t.Helper()
	var all strings.Builder
	must(t, fs.WalkDir(repository(), ".", func(name string, _ fs.DirEntry, err error) error {
		if err == nil && strings.HasSuffix(name, ".md") {
			var text []byte
			text, err = fs.ReadFile(repository(), name)
			all.Write(text)
		}
		return err
	}))
	return all.String()
}
