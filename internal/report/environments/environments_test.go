package environments

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
)

// process parses a text such as "shop/A shop/B =A,B", in which = begins the declaration.
func process(text string) (p Process) {
	for item := range strings.FieldsSeq(text) {
		if groups, isDeclaration := strings.CutPrefix(item, "="); isDeclaration {
			p.Shared = strings.Split(groups, ",")
			continue
		}
		namespace, group, _ := strings.Cut(item, "/")
		p.Records = append(p.Records, inventory.Records{Namespace: namespace, Groups: map[string][]string{group: nil}})
	}
	return p
}

func TestFindInAnyOrder(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for name, c := range map[string]struct{ processes, want string }{
		"one group":             {"n/A; n/A", ""},
		"two groups":            {"n/TEST; n/LIVE; n/LIVE", "LIVE (2), TEST (1)"},
		"a process in both":     {"n/A; n/B; n/A n/B", ""},
		"a chain and a third":   {"n/A n/B; n/B n/C; n/D", "A+B+C (2), D (1)"},
		"not registered yet":    {"n/A; ", ""},
		"declared":              {"n/A =A,B; n/B", ""},
		"declared, and a third": {"n/A =A,B; n/B; n/TEST", "A+B (2), TEST (1)"},
		"two namespaces":        {"live/A; test/A", "live/A (1), test/A (1)"},
		"declared namespaces":   {"east/A =east/A,west/A; west/A", ""},
		"an unknown namespace":  {"live/A; /A", ""},
	} {
		var all []Process
		for text := range strings.SplitSeq(c.processes, ";") {
			all = append(all, process(text))
		}
		for range 20 {
			random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
			if got := Find(all).String(); got != c.want {
				t.Fatalf("%s: got %q, want %q", name, got, c.want)
			}
		}
	}
}
