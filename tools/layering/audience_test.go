package layering

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

var audiencePattern = regexp.MustCompile(`^Package \w+ is for (services|adapters|tools)\b`)

func TestPublicPackageDocsNameTheirAudience(t *testing.T) {
	cmd := exec.Command("go", "list", "-e", "-f", `{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}}/ {{.Doc}}{{end}}`, "./...")
	cmd.Dir = "../.."
	out, err := cmd.Output()
	if err != nil || len(out) == 0 {
		t.Fatalf("go list: got %d bytes, %v", len(out), err)
	}
	for line := range strings.Lines(string(out)) {
		path, doc, _ := strings.Cut(strings.TrimSpace(line), " ")
		if !strings.Contains(path, "/internal/") && !audiencePattern.MatchString(doc) {
			t.Errorf("%s: got the comment %q, want one that begins like %q", path, doc, audiencePattern)
		}
	}
}
