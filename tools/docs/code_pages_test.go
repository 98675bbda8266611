package docs

import (
	"path"
	"strings"
	"testing"
)

func TestManualLinksToNoPageAtTheCode(t *testing.T) {
	for _, d := range readDocuments(t) {
		for _, l := range d.links {
			if d.isManual() && leadsToPageAtTheCode(d, l.target) {
				t.Errorf("%s:%d: link %q: move what operators need to docs/reference, and link there", d.path, l.lineNumber, l.target)
			}
		}
	}
}

// isManual reports whether the page is written for users.
func (d *document) isManual() bool {
	return d.englishPath() == "README.md" || strings.HasPrefix(d.path, "docs/")
}

// leadsToPageAtTheCode reports whether the target is a Markdown file of this repository that is neither in docs nor in
// the root. Examples, scripts and the folders of packages are no pages.
func leadsToPageAtTheCode(d *document, target string) bool {
	file, _, _ := strings.Cut(target, "#")
	to := path.Join(path.Dir(d.path), file)
	if _, inRepository, ok := strings.Cut(file, "bluegreen-go/bluegreen/blob/main/"); ok {
		to = inRepository
	} else if strings.Contains(file, "://") {
		return false
	}
	return path.Ext(to) == ".md" && path.Dir(to) != "." && !strings.HasPrefix(to, "docs/")
}

func TestLeadsToPageAtTheCodeAllowsOtherFiles(t *testing.T) {
	for target, want := range map[string]bool{
		"../../mq/README.md#brokers": true, "../../internal/control/release/states.md": true,
		"https://github.com/bluegreen-go/bluegreen/blob/main/mq/README.md": true,
		"https://example.org/a/b.md":                                       false,
		"../reference/nacos.md#clusters":                                   false,
		"../../SECURITY.md#secrets":                                        false,
		"../../examples/systemd/deploy.sh":                                 false,
		"../../mq":                                                         false,
		"#heading":                                                         false,
	} {
		if got := leadsToPageAtTheCode(&document{path: "docs/zh-CN/a.md"}, target); got != want {
			t.Errorf("%s: got %v, want %v", target, got, want)
		}
	}
}
