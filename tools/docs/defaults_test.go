package docs

import (
	"cmp"
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// defaultLocations maps a row of the configuration page to the place of its default in the code: a package,
// and a constant, variable or field in it.
var defaultLocations = map[string][2]string{
	"`BLUE_GREEN_STOP_LIMIT`":       {".", "DefaultStopLimit"},
	"`BLUE_GREEN_NACOS_ADDR`":       {"cmd/bluegreen/internal/connect", "defaultAddress"},
	"`BLUE_GREEN_NACOS_GROUP`":      {"sdk", "Group"},
	"`BLUE_GREEN_NACOS_TIMEOUT`":    {"sdk/nacos", "DefaultTimeout"},
	"`BLUE_GREEN_ROCKETMQ_NAMESRV`": {"internal/rocketmq/remoting", "nameServerPort"},
	"`Timeout`":                     {"rpc", "timeout"},
	"`WithStopLimit`":               {".", "DefaultStopLimit"},
	"`WithStartTimeout`":            {"sdk", "startTimeout"},
	"`WithPollInterval`":            {"sdk", "minPollInterval"},
	"`WithFarewell`":                {"registry", "DefaultFarewell"},
	"`WithFullWeight`":              {"registry", "FullWeight"},
	"`WithReconcileInterval`":       {"registry", "reconcileInterval"},
	"`WithLeaveLimit`":              {"mq", "leaveLimit"},
	"`WithWatchInterval`":           {"mq", "watchInterval"},
	"`WithStartingDeadline`":        {"job", "DefaultStartingDeadline"},
}

// TestDocumentedDefaultsMatchCode compares the defaults on the page with the code. Each default with a
// number other than 0 must have an entry in [defaultLocations].
func TestDocumentedDefaultsMatchCode(t *testing.T) {
	hasDefaults, checked := false, map[string]bool{}
	for line := range strings.Lines(readConfigurationPage(t)) {
		cells := strings.Split(line, "|")
		if len(cells) < 4 {
			hasDefaults = false
			continue
		}
		last := strings.TrimSpace(cells[len(cells)-2])
		if hasDefaults = hasDefaults || last == "default" || last == "if unset"; !hasDefaults {
			continue
		}
		name := cmp.Or(optionPattern.FindString(cells[2]), codeSpanPattern.FindString(line))
		place, ok := defaultLocations[name]
		if !ok {
			if strings.ContainsAny(last, "123456789") {
				t.Errorf("the default %q of %s is not checked: add it to defaultLocations", last, name)
			}
			continue
		}
		checked[name] = true
		values := constantValuePatterns(t, place[0], place[1])
		if !slices.ContainsFunc(values, func(v string) bool { return regexp.MustCompile(`\b` + v + `\b`).MatchString(last) }) {
			t.Errorf("%s: the page says %q; %s in %s is %q", name, last, place[1], place[0], values)
		}
	}
	if len(checked) != len(defaultLocations) {
		t.Errorf("the page has %d of %d defaults", len(checked), len(defaultLocations))
	}
}

var (
	constantPattern = regexp.MustCompile(`^(\d|"[^"]|time\.(Second|Minute)$)`)
	// constantToPagePattern converts a constant to a pattern for its text on the page.
	constantToPagePattern = strings.NewReplacer(" * time.Second", " ?s", " * time.Minute", " min", "time.Second", "1 ?s", "time.Minute", "1 min", `"`, "")
)

// constantValuePatterns returns patterns for the constants that a package assigns to a name.
func constantValuePatterns(t *testing.T, pkg, name string) (values []string) {
	t.Helper()
	add := func(to, from ast.Expr) {
		if value := types.ExprString(from); types.ExprString(to) == name && constantPattern.MatchString(value) {
			values = append(values, constantToPagePattern.Replace(value))
		}
	}
	for _, f := range parsePackageFiles(t, pkg) {
		for n := range ast.Preorder(f) {
			switch n := n.(type) {
			case *ast.ValueSpec:
				for i, v := range n.Values {
					add(n.Names[i], v)
				}
			case *ast.KeyValueExpr:
				add(n.Key, n.Value)
			case *ast.AssignStmt:
				add(n.Lhs[0], n.Rhs[0])
			}
		}
	}
	return values
}
