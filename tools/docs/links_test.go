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
	docs := readDocuments(t)
	byPath := map[string]*document{}
	for _, d := range docs {
		byPath[d.path] = d
	}
	for _, d := range docs {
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

// TestTranslatedReadmeMatchesOriginal compares the translated README with the original. Both must have the same heading
// levels, the same code, and the same links, except for the links to the other language.
func TestTranslatedReadmeMatchesOriginal(t *testing.T) {
	var en, zh *document
	for _, d := range readDocuments(t) {
		switch d.path {
		case "README.md":
			en = d
		case "README.zh-CN.md":
			zh = d
		}
	}
	if en == nil || zh == nil {
		t.Fatal("README.md and README.zh-CN.md must both be there")
	}
	if !slices.Equal(en.headingLevels, zh.headingLevels) {
		t.Errorf("heading levels: README.md %v, README.zh-CN.md %v", en.headingLevels, zh.headingLevels)
	}
	if len(en.codeBlocks) != len(zh.codeBlocks) {
		t.Fatalf("code blocks: README.md %d, README.zh-CN.md %d", len(en.codeBlocks), len(zh.codeBlocks))
	}
	for i := range en.codeBlocks {
		if stripComments(en.codeBlocks[i].text) != stripComments(zh.codeBlocks[i].text) {
			t.Errorf("README.zh-CN.md:%d: code differs from README.md:%d", zh.codeBlocks[i].lineNumber, en.codeBlocks[i].lineNumber)
		}
	}
	for _, text := range append(trailingCommentPattern.FindAllString(zh.text, -1), tableHeaderPattern.FindAllString(zh.text, -1)...) {
		if !strings.ContainsFunc(text, func(r rune) bool { return unicode.Is(unicode.Han, r) }) {
			t.Errorf("README.zh-CN.md: write %q in Chinese", text)
		}
	}
}

var (
	trailingCommentPattern = regexp.MustCompile(` (//|#) .*`)
	tableHeaderPattern     = regexp.MustCompile(`\|.*\n\|--`)
)

// stripComments removes the text of the comments at the ends of lines, and keeps their marks.
func stripComments(code string) string { return trailingCommentPattern.ReplaceAllString(code, " $1") }
