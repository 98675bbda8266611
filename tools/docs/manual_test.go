package docs

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"
)

// manual lists the hand-written pages with their maximum number of words. A page that needs more
// probably repeats itself or contains text that belongs to another page.
var manual = map[string]int{
	"README.md":               600,
	"docs/getting-started.md": 1200,
	"docs/concepts.md":        600,
	"docs/releases.md":        2000,
	"docs/gates.md":           850,
	"docs/gray.md":            1350,
	"docs/lanes.md":           800,
	"docs/version-sets.md":    850,
	"docs/dubbo-go.md":        1600,
	"docs/registry.md":        1200,
	"docs/messages.md":        1500,
	"docs/jobs.md":            950,
	"docs/configuration.md":   1500,
	"docs/panel.md":           750,
	"docs/production.md":      1300,
	"docs/troubleshooting.md": 1200,
	"docs/guarantees.md":      700,
	"docs/performance.md":     700,
	"docs/compatibility.md":   500,
}

// topics lists pages that also share a maximum number of words.
var topics = map[string]int{
	"gates gray lanes version-sets":   3400,
	"dubbo-go registry messages jobs": 4900,
	"production panel":                1300,
	"guarantees performance":          1300,
}

// reference lists the pages that tests generate or compare with the code line by line.
var reference = []string{"docs/cli.md", "docs/fields.md", "docs/metrics.md"}

// measured matches a table that a benchmark writes.
var measured = regexp.MustCompile(`(?s)<!-- [^>]*-->.*?<!-- end -->`)

// words counts the words with at least one letter, without measured tables.
func words(text string) (n int) {
	for w := range strings.FieldsSeq(measured.ReplaceAllString(text, "")) {
		if strings.IndexFunc(w, unicode.IsLetter) >= 0 {
			n++
		}
	}
	return n
}

// TestManual checks the form of the pages: there are no others, each one is short, its first lines
// describe its purpose and contain an example, and the README links to it.
func TestManual(t *testing.T) {
	total, readme := 0, []string{}
	pages := map[string]*document{}
	for _, d := range documents(t) {
		pages[d.path] = d
		if d.path == "README.md" {
			for _, l := range d.links {
				readme = append(readme, l.target)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(pages)) {
		if path.Dir(name) == "docs" && manual[name] == 0 && !slices.Contains(reference, name) {
			t.Errorf("%s is no page of the manual: put it into the tables of this test, and into the README", name)
		}
		if path.Dir(name) == "docs" && !slices.Contains(readme, name) {
			t.Errorf("README.md has no link to %s", name)
		}
	}
	for name, most := range manual {
		d := pages[name]
		if d == nil {
			t.Errorf("%s is missing", name)
			continue
		}
		n := words(d.text)
		total += n
		if n > most {
			t.Errorf("%s has %d words, want at most %d", name, n, most)
		}
		if problem := opening(d); problem != "" {
			t.Errorf("%s: %s", name, problem)
		}
	}
	if total > 20_000 {
		t.Errorf("the manual has %d words, want at most 20000", total)
	}
	t.Logf("%d words", total)
}

func TestTopicLengths(t *testing.T) {
	count := map[string]int{}
	for _, d := range documents(t) {
		count[d.path] = words(d.text)
	}
	for names, most := range topics {
		n := 0
		for name := range strings.FieldsSeq(names) {
			n += count["docs/"+name+".md"]
		}
		if n > most {
			t.Errorf("the pages %s have %d words together, want at most %d", names, n, most)
		}
		t.Logf("%s: %d words", names, n)
	}
}

// opening returns an error text if the beginning of a page lacks a required part.
func opening(d *document) string {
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

func TestOpeningCanFail(t *testing.T) {
	for text, ok := range map[string]bool{
		"# A\n\nDo this.\n\n```sh\nls\n```\n\n## B\n": true,
		"# A\n\n- [B](#b)\n\n```sh\nls\n```\n":        false,
		"# A\n\nDo this.\n\n## B\n\n```sh\nls\n```\n": false,
		"# A\n\nDo this.\n":                           false,
		"Do this.\n":                                  false,
	} {
		if got := opening(parse("docs/a.md", text)) == ""; got != ok {
			t.Errorf("opening of %q good = %v, want %v", text, got, ok)
		}
	}
	if n := words("two words | 3 |\n<!-- x -->\n| a | b |\n<!-- end -->\n"); n != 2 {
		t.Errorf("words = %d, want 2", n)
	}
}
