package docs

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// releasedAddresses has the files and headings in docs that 0.9.0 and 0.10.0 name: in their messages, panel, alert
// rules, chart and schemas. These link to the main branch, and users keep running them, so each address must stay.
var releasedAddresses = []string{
	"compatibility.md",
	"compatibility.md#the-admin-api",
	"configuration.md#several-registries",
	"differences.md",
	"emergency.md",
	"health.md#code-that-gets-no-requests",
	"health.md#how-long-the-gate-waits",
	"health.md#links-to-traces",
	"health.md#steps-as-long-as-the-evidence-needs",
	"java.md",
	"jobs.md",
	"jobs.md#during-a-release",
	"kubernetes.md#alerts",
	"messages.md#add-a-broker",
	"messages.md#limits",
	"messages.md#migrate-a-subscription",
	"messages.md#ramp-by-queues",
	"metrics.md",
	"opentelemetry.md",
	"panel.md",
	"preview.md",
	"production.md#environments",
	"production.md#references-without-a-provider",
	"production.md#the-presence-port",
	"registry.md",
	"registry.md#edits-in-the-nacos-console",
	"releases.md",
	"releases.md#a-ramp-that-begins-with-a-few-requests",
	"response.md#the-cause-of-harm",
	"response.md#the-steps-around-the-ramp",
	"response.md#the-witness",
	"schema/gray.json",
	"schema/lane.json",
	"schema/plan.json",
	"schema/version-sets.json",
	"services.md",
	"services.md#find-oversights",
	"troubleshooting.md",
	"troubleshooting.md#bluegreencertificaterevoked",
	"troubleshooting.md#bluegreencolordown",
	"troubleshooting.md#bluegreencrossing",
	"troubleshooting.md#bluegreengroupunattended",
	"troubleshooting.md#bluegreengroupunreadable",
	"troubleshooting.md#bluegreenjoboverdue",
	"troubleshooting.md#bluegreenjobstuck",
	"troubleshooting.md#bluegreenjobsunreadable",
	"troubleshooting.md#bluegreenmetricswithdots",
	"troubleshooting.md#bluegreennacosdown",
	"troubleshooting.md#bluegreennewcodeworse",
	"troubleshooting.md#bluegreenprocessnotfollowing",
	"troubleshooting.md#bluegreenprocessproblem",
	"troubleshooting.md#bluegreenreleaseaborted",
	"troubleshooting.md#bluegreenreleaseunattended",
	"troubleshooting.md#bluegreenreleasewaits",
	"troubleshooting.md#bluegreenrulesrefused",
	"troubleshooting.md#bluegreenshareoff",
	"troubleshooting.md#bluegreentracecrossing",
	"troubleshooting.md#bluegreenunreadable",
	"workers.md",
	"zh-CN/emergency.md",
	"zh-CN/java.md",
	"zh-CN/panel.md",
	"zh-CN/preview.md",
}

// minContent is the least number of bytes, without links, that counts as content. A stub has fewer.
const minContent = 80

func TestAddressesOfReleasedVersionsHaveContent(t *testing.T) {
	for _, address := range releasedAddresses {
		file, anchor, _ := strings.Cut(address, "#")
		text, err := os.ReadFile(path.Join(repositoryRoot, "docs", file))
		if err != nil {
			t.Errorf("%s: %v", address, err)
		} else if got := measureContent(string(text), anchor); got < minContent {
			t.Errorf("%s: got %d bytes of content, want at least %d", address, got, minContent)
		}
	}
}

// measureContent returns the size of the section with this anchor and of its subsections. An empty anchor selects the
// whole text.
func measureContent(text, anchor string) int {
	sections := parseMarkdown("", text).sections
	first := slices.IndexFunc(sections, func(s section) bool { return s.anchor == anchor })
	if first < 0 {
		return 0
	}
	size := sections[first].size
	for _, s := range sections[first+1:] {
		if s.level <= sections[first].level {
			break
		}
		size += s.size
	}
	return size
}

func TestMeasureContentCountsOneSection(t *testing.T) {
	const page = "# A\n\n1\n\n## B\n\n22\n\n### C\n\n```\n# x\n```\n\n## Stub\n\n[It has moved](b.md)\n\n## D\n\n4444\n"
	for anchor, want := range map[string]int{"": 10, "a": 10, "b": 5, "c": 3, "stub": 0, "d": 4, "x": 0, "missing": 0} {
		if got := measureContent(page, anchor); got != want {
			t.Errorf("#%s: got %d, want %d", anchor, got, want)
		}
	}
}

var (
	addressPattern   = regexp.MustCompile(`\bdocs/[a-zA-Z/-]+\.md(#[a-z0-9-]+)?`)
	sourceExtensions = []string{".go", ".json", ".yaml", ".yml", ".html", ".sh", ".tpl", ".txt"}
)

// TestSourcesNameExistingPages checks the addresses in messages, comments, charts and rules.
func TestSourcesNameExistingPages(t *testing.T) {
	pages := readDocumentsByPath(t)
	err := filepath.WalkDir(repositoryRoot, func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains([]string{".git", "testdata", "docs"}, d.Name()): // these tests invent pages
			return fs.SkipDir
		case d.IsDir() || !slices.Contains(sourceExtensions, filepath.Ext(name)):
			return nil
		}
		text, err := os.ReadFile(name)
		for _, address := range addressPattern.FindAllString(string(text), -1) {
			if problem := checkLink(pages["README.md"], address, pages); problem != "" {
				t.Errorf("%s names %s: %s", name, address, problem)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
