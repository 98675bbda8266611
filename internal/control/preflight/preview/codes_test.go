package preview

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// A risk has the code of its text, so each declared text needs its row. tools/docs checks the Chinese page against this one.
func TestManualExplainsEachRisk(t *testing.T) {
	read := func(paths ...string) (text string) {
		for _, path := range paths {
			data, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			text += string(data)
		}
		return text
	}
	page := read("../../../../docs/troubleshooting.md")
	declared := regexp.MustCompile(`Declare\("risk\.([a-z-]+)"`).FindAllStringSubmatch(read("messages.go", "gates.go"), -1)
	for _, m := range declared {
		if isPart := m[1] == "rounded-weight-at-step"; !isPart && !strings.Contains(page, "\n| `"+m[1]+"` |") {
			t.Errorf("docs/troubleshooting.md: add a row for `%s`", m[1])
		}
	}
	if got := newRisk("ramp", riskNoRamp.New()).String(); len(declared) == 0 || !strings.HasSuffix(got, " [no-ramp]") {
		t.Errorf("got %d texts and the risk %q, want its code at the end", len(declared), got)
	}
}
