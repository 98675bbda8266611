package docs

import (
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestManualPagesAreIndexedAndHaveIntroduction checks that the index of its language links to each page, and that
// its first lines describe its purpose.
func TestManualPagesAreIndexedAndHaveIntroduction(t *testing.T) {
	pages := readDocumentsByPath(t)
	for name, d := range pages {
		if !strings.HasPrefix(name, "docs/") {
			continue
		}
		folder := strings.TrimSuffix(path.Dir(name), "/reference") // the reference has no index of its own
		index, target := pages[folder+"/README.md"], strings.TrimPrefix(name, folder+"/")
		if d != index && !slices.ContainsFunc(index.links, func(l link) bool { return l.target == target }) {
			t.Errorf("%s has no link to %s", index.path, name)
		}
		if problem := checkIntroduction(d); problem != "" {
			t.Errorf("%s: %s", name, problem)
		}
	}
}

// TestTutorialsShowTheirFiles keeps the pages equal to the files that the journeys run.
func TestTutorialsShowTheirFiles(t *testing.T) {
	pages := readDocumentsByPath(t)
	for file, page := range map[string]string{
		"tutorial/v2.yaml":                        "docs/getting-started.md",
		"tutorial/deploy.sh":                      "docs/getting-started.md",
		"frameworks/gin-dubbo/order/dubbogo.yaml": "docs/getting-started.md",
		"frameworks/gin-dubbo/restart.sh":         "docs/getting-started.md",
		"tutorial/kubernetes/channel.yaml":        "docs/start-kubernetes.md",
	} {
		text, err := os.ReadFile(path.Join(repositoryRoot, "examples", file))
		if err != nil || !strings.Contains(pages[page].text, "\n"+string(text)+"```") {
			t.Errorf("%s does not show %s as it is: %v", page, file, err)
		}
	}
}

// TestJavaPageShowsLinesOfTheExample keeps the page equal to the files that the journeys run.
func TestJavaPageShowsLinesOfTheExample(t *testing.T) {
	var example string
	for _, file := range []string{"dubbo/start.sh", "spring/src/main/resources/application.properties", "pause.sh"} {
		text, err := os.ReadFile(path.Join(repositoryRoot, "examples/java", file))
		if err != nil {
			t.Fatal(err)
		}
		example += string(text)
	}
	for _, block := range readDocumentsByPath(t)["docs/java.md"].codeBlocks {
		for line := range strings.Lines(block.text) {
			if !strings.Contains(example, line) && !strings.HasPrefix(line, "bluegreen registry guard") {
				t.Errorf("the example lacks the line %q", line)
			}
		}
	}
}

// The table of the command is generated and English, so the emergency page repeats it in both languages.
func TestEmergencyPageHasEachExitCode(t *testing.T) {
	pages := readDocumentsByPath(t)
	rowPattern := regexp.MustCompile(`(?m)^\| \d+ \|`)
	want := rowPattern.FindAllString(pages["docs/cli.md"].text, -1)
	for _, name := range []string{"docs/emergency.md", "docs/zh-CN/emergency.md"} {
		if got := rowPattern.FindAllString(pages[name].text, -1); len(got) == 0 || !slices.Equal(got, want) {
			t.Errorf("%s: got the rows %q, want %q", name, got, want)
		}
	}
}

// checkIntroduction returns an error text if the beginning of a page lacks a required part.
func checkIntroduction(d *document) string {
	lines := strings.SplitN(d.text, "\n", 4)
	if len(lines) < 4 || !strings.HasPrefix(lines[0], "# ") || lines[1] != "" || lines[2] == "" || strings.ContainsAny(lines[2][:1], "-|#`[") {
		return "want a title, an empty line, and a sentence that says what the reader can do with the page"
	}
	if path.Base(d.path) == "README.md" { // the index
		return ""
	}
	second := strings.Index(d.text, "\n## ")
	if example := strings.Index(d.text, "\n```"); example < 0 || second >= 0 && second < example {
		return "want an example before the second heading"
	}
	return ""
}

func TestCheckIntroductionRejectsIncompletePages(t *testing.T) {
	for text, ok := range map[string]bool{
		"# A\n\nDo this.\n\n```sh\nls\n```\n\n## B\n": true,
		"# A\n\n- [B](#b)\n\n```sh\nls\n```\n":        false,
		"# A\n\nDo this.\n\n## B\n\n```sh\nls\n```\n": false,
		"# A\n\nDo this.\n":                           false,
		"Do this.\n":                                  false,
	} {
		if got := checkIntroduction(parseMarkdown("docs/a.md", text)) == ""; got != ok {
			t.Errorf("opening of %q good = %v, want %v", text, got, ok)
		}
	}
}
