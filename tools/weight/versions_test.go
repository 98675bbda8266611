package weight

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var requirement = regexp.MustCompile(`(?m)^(?:require |\t)(\S+) (v\S+)`)

// TestModulesRequireTheSameVersions keeps the checks quick: if one library has another version in a second module, Go
// compiles every package above that library again.
//
// The other modules have a library that needs other versions: a linter, Prometheus, a framework or a rival.
func TestModulesRequireTheSameVersions(t *testing.T) {
	type required struct{ version, module string }
	first := map[string]required{}
	for _, module := range []string{".", "controller", "integration", "benchmarks", "deploy/kubernetes", "internal/test/journey/service"} {
		text, err := os.ReadFile(filepath.Join("../..", module, "go.mod"))
		if err != nil {
			t.Fatal(err)
		}
		matches := requirement.FindAllStringSubmatch(string(text), -1)
		if len(matches) == 0 {
			t.Errorf("found no requirement in %s/go.mod", module)
		}
		for _, m := range matches {
			library, version := m[1], m[2]
			// The service of the journeys uses the latest client of etcd. No package of this repository is above it.
			isEtcd := strings.HasPrefix(library, "go.etcd.io/") || strings.HasPrefix(library, "github.com/coreos/")
			if want, isKnown := first[library]; !isKnown {
				first[library] = required{version, module}
			} else if version != want.version && !isEtcd {
				t.Errorf("%s: got %s in %s/go.mod and %s in %s/go.mod, want one version", library, version, module, want.version, want.module)
			}
		}
	}
}
