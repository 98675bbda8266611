package prometheus

import (
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/promql/parser"
)

// readDocumentedMetrics returns the labels of each metric in docs/metrics.md, by the metric's name in
// Prometheus. Other tests compare this page with the code.
func readDocumentedMetrics(t *testing.T) map[string][]string {
	t.Helper()
	text, err := os.ReadFile("../../docs/metrics.md")
	if err != nil {
		t.Fatal(err)
	}
	all := map[string][]string{}
	for _, row := range regexp.MustCompile("(?m)^\\| `(bluegreen[^`]+)` \\| (\\w+) \\| (?:(\\{\\w+\\}|s) \\| )?([^|]*)\\|").FindAllStringSubmatch(string(text), -1) {
		name, kind, unit := row[1], row[2], row[3]
		if kind == "counter" && unit != "" { // an OpenTelemetry counter
			name += "_total"
		}
		names := []string{"job", "instance"}
		for l := range strings.SplitSeq(row[4], ",") {
			if l = strings.TrimSpace(l); l != "" && unit != "" {
				l = "bluegreen." + l
			}
			names = append(names, dotsToUnderscores(l))
		}
		if kind == "histogram" {
			name = dotsToUnderscores(name) + "_seconds"
			all[name+"_bucket"], all[name+"_count"], all[name+"_sum"] = append(names, "le"), names, names
			continue
		}
		all[dotsToUnderscores(name)] = names
	}
	if len(all) < 40 {
		t.Fatalf("docs/metrics.md: found %d metrics only", len(all))
	}
	return all
}

func dotsToUnderscores(s string) string { return strings.ReplaceAll(s, ".", "_") }

// dottedNamesSelector selects the metrics of an exporter that does not replace dots.
const dottedNamesSelector = `{__name__=~"bluegreen[.].+"}`

// checkExpression parses an expression and checks that its metrics and label matchers exist.
func checkExpression(t *testing.T, where, expr string, known map[string][]string) {
	t.Helper()
	parsed, err := promQL.ParseExpr(expr)
	if err != nil {
		t.Errorf("%s: %s: %v", where, expr, err)
		return
	}
	parser.Inspect(parsed, func(n parser.Node, _ []parser.Node) error {
		s, ok := n.(*parser.VectorSelector)
		if !ok || s.String() == dottedNamesSelector {
			return nil
		}
		names, found := known[s.Name]
		if !found {
			t.Errorf("%s: %s: there is no metric %q", where, expr, s.Name)
			return nil
		}
		for _, m := range s.LabelMatchers {
			if m.Name != model.MetricNameLabel && !strings.Contains(" "+strings.Join(names, " ")+" ", " "+m.Name+" ") {
				t.Errorf("%s: %s: %s has no label %s", where, expr, s.Name, m.Name)
			}
		}
		return nil
	})
}

// TestGateExamplesUseExistingMetrics checks each query and each count of samples in docs/gates.md.
func TestGateExamplesUseExistingMetrics(t *testing.T) {
	text, err := os.ReadFile("../../docs/gates.md")
	if err != nil {
		t.Fatal(err)
	}
	queries := regexp.MustCompile(`(?m)^ +(?:query|samples): (?:>-\n((?: {8,}.*\n)+)|(.*))`).FindAllStringSubmatch(string(text), -1)
	if len(queries) < 4 {
		t.Fatalf("docs/gates.md: found %d queries only", len(queries))
	}
	for _, q := range queries {
		checkExpression(t, "docs/gates.md", strings.ReplaceAll(q[1]+q[2], "{{interval}}", "5m"), readDocumentedMetrics(t))
	}
}

func TestAlertRulesUseExistingMetrics(t *testing.T) {
	known := readDocumentedMetrics(t)
	for _, r := range loadAlertRules(t, rulesFile) {
		checkExpression(t, r.Alert, r.Expr, known)
	}
}

type dashboardPanel struct {
	ID          int
	Type        string
	Title       string
	Description string
	GridPos     struct{ X, Y, W, H int }
	Targets     []struct{ Expr string }
}

func (p *dashboardPanel) overlaps(o *dashboardPanel) bool {
	a, b := p.GridPos, o.GridPos
	return a.X < b.X+b.W && b.X < a.X+a.W && a.Y < b.Y+b.H && b.Y < a.Y+a.H
}

// grafanaVariableReplacer replaces Grafana's variables with values, as Grafana does before it sends a query.
var grafanaVariableReplacer = strings.NewReplacer("$__rate_interval", "1m", "$channel", "checkout")

func TestDashboardPanelsAreValid(t *testing.T) {
	text, err := os.ReadFile("../grafana/bluegreen.json")
	if err != nil {
		t.Fatal(err)
	}
	var board struct{ Panels []dashboardPanel }
	if err := json.Unmarshal(text, &board); err != nil {
		t.Fatal(err)
	}
	known := readDocumentedMetrics(t)
	for i := range board.Panels {
		p := &board.Panels[i]
		for j := range board.Panels[:i] {
			if o := &board.Panels[j]; p.ID == o.ID || p.overlaps(o) {
				t.Errorf("panels %q and %q have one id or one place", p.Title, o.Title)
			}
		}
		if p.Type != "row" && (p.Title == "" || p.Description == "" || len(p.Targets) == 0) {
			t.Errorf("panel %d %q has no title, description or query", p.ID, p.Title)
		}
		for _, q := range p.Targets {
			checkExpression(t, "panel "+p.Title, grafanaVariableReplacer.Replace(q.Expr), known)
		}
	}
	if n := len(board.Panels); n < 10 {
		t.Errorf("%d panels only", n)
	}
}
