package docs

import (
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"
)

func TestLinksHaveTargets(t *testing.T) {
	byPath := readDocumentsByPath(t)
	for _, d := range byPath {
		for _, l := range d.links {
			if problem := checkLink(d, l.target, byPath); problem != "" {
				t.Errorf("%s:%d: link %q: %s", d.path, l.lineNumber, l.target, problem)
			}
		}
	}
}

// checkLink returns the reason why a link is broken. It returns "" if the link is valid or leads out
// of the repository.
func checkLink(d *document, target string, byPath map[string]*document) string {
	u, err := url.Parse(target)
	switch {
	case err != nil:
		return err.Error()
	case u.Scheme != "" || u.Host != "":
		return ""
	case strings.HasPrefix(u.Path, "/"):
		return "absolute path"
	}
	to := d.path
	if u.Path != "" {
		to = path.Join(path.Dir(d.path), u.Path)
		if strings.HasPrefix(to, "..") {
			return "leads out of the repository"
		}
		if _, err := os.Stat(filepath.Join(repositoryRoot, to)); err != nil {
			return "no such file"
		}
	}
	if u.Fragment == "" {
		return ""
	}
	doc := byPath[to]
	if doc == nil {
		return "" // a line in a source file
	}
	if !doc.anchors[u.Fragment] {
		return "no such heading in " + to
	}
	return ""
}

func TestCheckLinkRejectsBrokenLinks(t *testing.T) {
	d := parseMarkdown("docs/a.md", "# One `two`\n## One two\n## 如何 发布？\n<a id=\"x\"></a>\n```go\n[not](a-link.md)\n```\n[y](b.md) `[no](c.md)`\n[ref]: d.md\n")
	byPath := map[string]*document{d.path: d}
	tests := []struct {
		target string
		ok     bool
	}{
		{"#one-two", true}, {"#one-two-1", true}, {"#one-two-2", false}, {"#如何-发布", true}, {"#x", true},
		{"missing.md", false}, {"../../out", false}, {"/etc", false}, {"https://example.org/x", true},
	}
	for _, tt := range tests {
		if got := checkLink(d, tt.target, byPath) == ""; got != tt.ok {
			t.Errorf("follow(%q) good = %v, want %v", tt.target, got, tt.ok)
		}
	}
	var got []string
	for _, l := range d.links {
		got = append(got, l.target)
	}
	if want := []string{"b.md", "d.md"}; !slices.Equal(got, want) {
		t.Errorf("links = %q, want %q", got, want)
	}
}

// TestChinesePagesMatchTheEnglish checks that both versions of a page have the same heading levels, the same code
// and as many rows and list items.
func TestChinesePagesMatchTheEnglish(t *testing.T) {
	pages := readDocumentsByPath(t)
	for name, d := range pages {
		if d.englishPath() != name {
			t.Run(name, func(t *testing.T) { compareLanguages(t, pages[d.englishPath()], d) })
		}
	}
}

func compareLanguages(t *testing.T, en, zh *document) {
	for _, start := range []string{"\n| ", "\n- "} {
		if want, got := strings.Count(en.text, start), strings.Count(zh.text, start); got != want {
			t.Errorf("got %d lines that begin with %q, want %d", got, start[1:], want)
		}
	}
	if !slices.Equal(en.headingLevels(), zh.headingLevels()) {
		t.Errorf("heading levels: English %v, Chinese %v", en.headingLevels(), zh.headingLevels())
	}
	if len(en.codeBlocks) != len(zh.codeBlocks) {
		t.Fatalf("code blocks: English %d, Chinese %d", len(en.codeBlocks), len(zh.codeBlocks))
	}
	for i := range en.codeBlocks {
		if en.codeBlocks[i].lang != "mermaid" && stripComments(en.codeBlocks[i].text) != stripComments(zh.codeBlocks[i].text) {
			t.Errorf("line %d: the code differs from the English in line %d", zh.codeBlocks[i].lineNumber, en.codeBlocks[i].lineNumber)
		}
	}
	for _, text := range append(trailingCommentPattern.FindAllString(zh.text, -1), tableHeaderPattern.FindAllString(zh.text, -1)...) {
		if !strings.ContainsFunc(text, func(r rune) bool { return unicode.Is(unicode.Han, r) }) {
			t.Errorf("write %q in Chinese", text)
		}
	}
}

var (
	trailingCommentPattern = regexp.MustCompile(` (//|#) .*`)
	tableHeaderPattern     = regexp.MustCompile(`\|.*\n\|--`)
)

// stripComments removes the text of the comments at the ends of lines, and keeps their marks.
func stripComments(code string) string { return trailingCommentPattern.ReplaceAllString(code, " $1") }
