package metertest

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

// metricRow is the description of a metric in the table of a document.
type metricRow struct {
	kind, unit string
	attributes map[string]bool
}

func (r *metricRow) String() string {
	return fmt.Sprintf("%s %s (%s)", r.kind, r.unit, strings.Join(slices.Sorted(maps.Keys(r.attributes)), ", "))
}

// CheckDocumented compares the table below a heading of a document with the created instruments and
// their observed attributes. It reports differences in both directions.
func (m *Meter) CheckDocumented(t testing.TB, file, heading string) {
	t.Helper()
	compareWithDocument(t, file, heading, m.rows)
}

// prometheusDescPattern extracts name and labels from the text of a prometheus.Desc, which does not export
// them.
var prometheusDescPattern = regexp.MustCompile(`^Desc\{fqName: "([^"]+)".*variableLabels: \{([^}]*)\}`)

// CheckDocumented is like [Meter.CheckDocumented] for the metrics of a Prometheus collector.
func CheckDocumented(t testing.TB, c prometheus.Collector, file, heading string) {
	t.Helper()
	rows := map[string]*metricRow{}
	all := make(chan *prometheus.Desc, 1000)
	c.Describe(all)
	close(all)
	for d := range all {
		found := prometheusDescPattern.FindStringSubmatch(d.String())
		if found == nil {
			t.Fatalf("cannot read %s", d)
		}
		r := &metricRow{kind: "gauge", attributes: parseCommaList(found[2])}
		if strings.HasSuffix(found[1], "_total") {
			r.kind = "counter"
		}
		rows[found[1]] = r
	}
	compareWithDocument(t, file, heading, rows)
}

func compareWithDocument(t testing.TB, file, heading string, code map[string]*metricRow) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	_, section, found := strings.Cut(string(text), "\n## "+heading+"\n")
	if !found {
		t.Fatalf("%s has no heading %q", file, heading)
	}
	section, _, _ = strings.Cut(section, "\n## ")
	doc := map[string]*metricRow{}
	for line := range strings.Lines(section) {
		cells := strings.Split(line, "|")
		if len(cells) < 5 || !strings.HasPrefix(cells[1], " `bluegreen") {
			continue
		}
		for i := range cells {
			cells[i] = strings.TrimSpace(cells[i])
		}
		r := &metricRow{kind: cells[2]}
		if strings.HasPrefix(cells[3], "{") || cells[3] == "s" {
			r.unit, cells = cells[3], cells[1:]
		}
		r.attributes = parseCommaList(cells[3])
		name := strings.Trim(strings.Split(line, "|")[1], " `")
		if doc[name] != nil {
			t.Errorf("%s, %s: %s is listed twice", file, heading, name)
		}
		doc[name] = r
	}
	for name, r := range code {
		if d := doc[name]; d == nil {
			t.Errorf("%s, %s: %s is missing: %s", file, heading, name, r)
		} else if d.String() != r.String() {
			t.Errorf("%s, %s: %s is %s, want %s", file, heading, name, d, r)
		}
	}
	for name := range doc {
		if code[name] == nil {
			t.Errorf("%s, %s: metric %s does not exist", file, heading, name)
		}
	}
}

func parseCommaList(text string) map[string]bool {
	all := map[string]bool{}
	for w := range strings.SplitSeq(text, ",") {
		if w = strings.TrimSpace(w); w != "" {
			all[w] = true
		}
	}
	return all
}
