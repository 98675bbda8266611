package docs

import (
	"bufio"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"unicode"
)

// repositoryRoot is the path of the module's root from this directory.
const repositoryRoot = "../.."

// document is a parsed Markdown file.
type document struct {
	path       string // relative to the root, with slashes
	links      []link
	anchors    map[string]bool
	sections   []section // in the order of the document; the first one is the text before all headings
	codeBlocks []codeBlock
	text       string
}

// section is the text between a heading and the next one, at any level.
type section struct {
	anchor string
	level  int
	size   int // in bytes, without the heading, links, code fences and the spaces around lines
}

type link struct {
	lineNumber      int
	text            string // without its code
	target          string
	isMarkedEnglish bool // englishMark follows it
}

// codeBlock is a fenced code block.
type codeBlock struct {
	lineNumber int
	lang       string
	text       string
}

var (
	inlineLinkPattern    = regexp.MustCompile(`!?\[(?:[^\[\]]|\[[^\]]*\])*\]\(\s*<?([^)<>\s]+)>?(?:\s+"[^"]*")?\s*\)`)
	referenceLinkPattern = regexp.MustCompile(`^\s{0,3}\[[^\]]+\]:\s*<?(\S+?)>?(?:\s+"[^"]*")?\s*$`)
	codeSpanPattern      = regexp.MustCompile("`[^`]*`")
	headingPattern       = regexp.MustCompile(`^(#{1,6})\s+(.*?)\s*#*\s*$`)
	codeFencePattern     = regexp.MustCompile("^\\s*(```+|~~~+)\\s*(\\S*)")
	htmlAnchorPattern    = regexp.MustCompile(`<a\s+(?:id|name)="([^"]+)"`)
)

// readDocuments reads all Markdown files of the repository.
func readDocuments(t *testing.T) []*document {
	t.Helper()
	var docs []*document
	err := filepath.WalkDir(repositoryRoot, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name := d.Name()
		if d.IsDir() && path != repositoryRoot && (strings.HasPrefix(name, ".") || name == "node_modules" || name == "testdata" || name == "bin" || name == "dist") {
			return fs.SkipDir
		}
		if d.IsDir() || filepath.Ext(name) != ".md" {
			return nil
		}
		b, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(repositoryRoot, path)
		if err != nil {
			return err
		}
		docs = append(docs, parseMarkdown(filepath.ToSlash(rel), string(b)))
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return docs
}

func readDocumentsByPath(t *testing.T) map[string]*document {
	t.Helper()
	byPath := map[string]*document{}
	for _, d := range readDocuments(t) {
		byPath[d.path] = d
	}
	return byPath
}

// englishPath returns the path of the page's English version, which may be the page itself.
func (d *document) englishPath() string {
	return strings.NewReplacer(".zh-CN", "", "/zh-CN", "").Replace(d.path)
}

func (d *document) isChinese() bool { return d.englishPath() != d.path }

// chinesePath returns the path that the Chinese version of an English page would have.
func (d *document) chinesePath() string {
	if name, isManual := strings.CutPrefix(d.path, "docs/"); isManual {
		return "docs/zh-CN/" + name
	}
	return strings.TrimSuffix(d.path, ".md") + ".zh-CN.md"
}

func parseMarkdown(path, text string) *document {
	d := &document{path: path, anchors: map[string]bool{}, sections: []section{{}}, text: text}
	used := map[string]int{}
	var open string // the fence that ends the current block
	scan := bufio.NewScanner(strings.NewReader(text))
	scan.Buffer(nil, 1<<20)
	for n := 1; scan.Scan(); n++ {
		line := scan.Text()
		if m := codeFencePattern.FindStringSubmatch(line); m != nil {
			switch {
			case open == "":
				open = m[1]
				d.codeBlocks = append(d.codeBlocks, codeBlock{lineNumber: n, lang: m[2]})
				continue
			case strings.HasPrefix(m[1], open) && m[2] == "":
				open = ""
				continue
			}
		}
		if open != "" {
			d.codeBlocks[len(d.codeBlocks)-1].text += line + "\n"
			d.addContent(line)
			continue
		}
		d.parseProseLine(n, line, used)
	}
	return d
}

// parseProseLine parses a line outside code blocks.
func (d *document) parseProseLine(n int, line string, used map[string]int) {
	for _, m := range htmlAnchorPattern.FindAllStringSubmatch(line, -1) {
		d.anchors[m[1]] = true
	}
	if m := headingPattern.FindStringSubmatch(line); m != nil {
		base := headingAnchor(m[2])
		anchor := base
		if i := used[base]; i > 0 {
			anchor += "-" + strconv.Itoa(i)
		}
		used[base]++
		d.anchors[anchor] = true
		d.sections = append(d.sections, section{anchor: anchor, level: len(m[1])})
	} else {
		d.addContent(inlineLinkPattern.ReplaceAllString(line, ""))
	}
	line = codeSpanPattern.ReplaceAllString(line, "")
	for _, m := range inlineLinkPattern.FindAllStringSubmatchIndex(line, -1) {
		text, _, _ := strings.Cut(strings.TrimLeft(line[m[0]:], "!["), "]")
		d.links = append(d.links, link{n, text, line[m[2]:m[3]], strings.HasPrefix(line[m[1]:], englishMark)})
	}
	if m := referenceLinkPattern.FindStringSubmatch(line); m != nil {
		d.links = append(d.links, link{lineNumber: n, target: m[1]})
	}
}

// addContent counts a line in the size of the current section.
func (d *document) addContent(line string) {
	d.sections[len(d.sections)-1].size += len(strings.TrimSpace(line))
}

// headingLevels returns the levels of the headings, in the order of the document.
func (d *document) headingLevels() (levels []int) {
	for _, s := range d.sections[1:] {
		levels = append(levels, s.level)
	}
	return levels
}

// headingAnchor returns the anchor of a heading in the format of code hosts: lower case, with hyphens for
// spaces, and without all characters other than letters, digits, hyphens and underscores.
func headingAnchor(title string) string {
	title = regexp.MustCompile(`\[([^\]]*)\]\([^)]*\)`).ReplaceAllString(title, "$1")
	var b strings.Builder
	for _, r := range strings.ToLower(title) {
		switch {
		case r == ' ':
			b.WriteByte('-')
		case r == '-', r == '_', unicode.IsLetter(r), unicode.IsDigit(r):
			b.WriteRune(r)
		}
	}
	return b.String()
}
