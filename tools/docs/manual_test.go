package docs

import (
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
)

// manualPages lists the pages with prose.
var manualPages = []string{
	"docs/kubernetes.md", "docs/entry.md",
	"README.md",
	"docs/getting-started.md", "docs/concepts.md", "docs/releases.md", "docs/differences.md", "docs/health.md", "docs/gates.md", "docs/gray.md",
	"docs/lanes.md", "docs/version-sets.md", "docs/dubbo-go.md", "docs/grpc.md", "docs/registry.md", "docs/messages.md", "docs/jobs.md",
	"docs/configuration.md", "docs/panel.md", "docs/production.md", "docs/troubleshooting.md", "docs/guarantees.md",
	"docs/performance.md", "docs/compatibility.md", "docs/limits.md", "docs/notifications.md",
}

// referencePages lists the pages that tests generate or compare with the code line by line.
var referencePages = []string{"docs/cli.md", "docs/fields.md", "docs/metrics.md"}

// TestManualPagesAreLinkedAndHaveIntroduction checks the form of the pages: there are no others, the first lines of each one describe
// its purpose and contain an example, and the README links to it.
func TestManualPagesAreLinkedAndHaveIntroduction(t *testing.T) {
	readme := []string{}
	pages := map[string]*document{}
	for _, d := range readDocuments(t) {
		pages[d.path] = d
		if d.path == "README.md" {
			for _, l := range d.links {
				readme = append(readme, l.target)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(pages)) {
		if path.Dir(name) == "docs" && !slices.Contains(manualPages, name) && !slices.Contains(referencePages, name) {
			t.Errorf("%s is no page of the manual: put it into the tables of this test, and into the README", name)
		}
		if path.Dir(name) == "docs" && !slices.Contains(readme, name) {
			t.Errorf("README.md has no link to %s", name)
		}
	}
	for _, name := range manualPages {
		d := pages[name]
		if d == nil {
			t.Errorf("%s is missing", name)
			continue
		}
		if problem := checkIntroduction(d); problem != "" {
			t.Errorf("%s: %s", name, problem)
		}
	}
}

// checkIntroduction returns an error text if the beginning of a page lacks a required part.
func checkIntroduction(d *document) string {
	lines := strings.SplitN(d.text, "\n", 4)
	if len(lines) < 4 || !strings.HasPrefix(lines[0], "# ") || lines[1] != "" || lines[2] == "" || strings.ContainsAny(lines[2][:1], "-|#`[") {
		return "want a title, an empty line, and a sentence that says what the reader can do with the page"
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
