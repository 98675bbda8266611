package prometheus

import (
	"fmt"
	"log/slog"
	"math"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/rulefmt"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
	"go.yaml.in/yaml/v3"
)

const rulesFile = "bluegreen.rules.yaml"

var promQL = parser.NewParser(parser.Options{})

func loadAlertRules(t *testing.T, file string) (all []rulefmt.Rule) {
	t.Helper()
	groups, errs := rulefmt.ParseFile(file, false, model.LegacyValidation, promQL, slog.New(slog.DiscardHandler))
	for _, err := range errs {
		t.Error(err)
	}
	if t.Failed() {
		t.FailNow()
	}
	for _, g := range groups.Groups {
		all = append(all, g.Rules...)
	}
	return all
}

// TestEachAlertHasARunbookSection checks that each alert has a section in the runbook and each section an alert.
func TestEachAlertHasARunbookSection(t *testing.T) {
	text, err := os.ReadFile("../../docs/troubleshooting.md")
	if err != nil {
		t.Fatal(err)
	}
	var sections []string
	for _, found := range regexp.MustCompile(`(?m)^### (.+)$`).FindAllStringSubmatch(string(text), -1) {
		sections = append(sections, found[1])
	}
	for _, r := range loadAlertRules(t, rulesFile) {
		at := slices.Index(sections, r.Alert)
		if at < 0 {
			t.Errorf("docs/troubleshooting.md says nothing of %s", r.Alert)
			continue
		}
		sections = slices.Delete(sections, at, at+1)
		if url := r.Annotations["runbook_url"]; !strings.HasSuffix(url, "/docs/troubleshooting.md#"+strings.ToLower(r.Alert)) {
			t.Errorf("%s: runbook_url %q leads elsewhere", r.Alert, url)
		}
		if r.Annotations["summary"] == "" || r.Labels["severity"] == "" {
			t.Errorf("%s has no summary or severity", r.Alert)
		}
	}
	if len(sections) > 0 {
		t.Errorf("docs/troubleshooting.md: there is no alert %v", sections)
	}
}

// scenario is a test in the file format of promtool. Fields that this package does not support are
// errors.
type scenario struct {
	Name     string         `yaml:"name"`
	Interval model.Duration `yaml:"interval"`
	Series   []struct {
		Series string `yaml:"series"`
		Values string `yaml:"values"`
	} `yaml:"input_series"`
	Queries []struct {
		Expr string         `yaml:"expr"`
		At   model.Duration `yaml:"eval_time"`
		Want []struct {
			Labels string  `yaml:"labels"`
			Value  float64 `yaml:"value"`
		} `yaml:"exp_samples"`
	} `yaml:"promql_expr_test"`
}

func TestAlertsFireAsExpected(t *testing.T) {
	runScenarios(t, "bluegreen.test.yaml")
	runScenarios(t, "controller.test.yaml")
}

func runScenarios(t *testing.T, testsFile string) {
	text, err := os.Open(testsFile)
	if err != nil {
		t.Fatal(err)
	}
	defer text.Close()
	var file struct {
		Rules    []string       `yaml:"rule_files"`
		Interval model.Duration `yaml:"evaluation_interval"`
		Tests    []scenario     `yaml:"tests"`
	}
	dec := yaml.NewDecoder(text)
	dec.KnownFields(true)
	if err := dec.Decode(&file); err != nil {
		t.Fatal(err)
	}
	engine := promql.NewEngine(promql.EngineOpts{Parser: promQL, Logger: slog.New(slog.DiscardHandler), MaxSamples: 1e6, Timeout: time.Minute})
	defer engine.Close()
	all, fired := loadAlertRules(t, file.Rules[0]), map[string]bool{}
	for _, s := range file.Tests {
		t.Run(s.Name, func(t *testing.T) {
			m := newMemoryStorage()
			s.loadSeries(t, m)
			end := time.Duration(0)
			for _, q := range s.Queries {
				end = max(end, time.Duration(q.At))
			}
			evaluateAlertRules(t, engine, m, all, time.Duration(file.Interval), end)
			for _, q := range s.Queries {
				got, err := m.query(engine, q.Expr, time.Duration(q.At))
				if err != nil {
					t.Fatal(err)
				}
				var is, want []string
				for _, v := range got {
					is = append(is, fmt.Sprint(v.Metric, v.F))
					fired[v.Metric.Get(labels.AlertName)] = true
				}
				for _, w := range q.Want {
					ls, err := promQL.ParseMetric(w.Labels)
					if err != nil {
						t.Fatal(err)
					}
					want = append(want, fmt.Sprint(ls, w.Value))
				}
				slices.Sort(is)
				slices.Sort(want)
				if !slices.Equal(is, want) {
					t.Errorf("after %s\ngot  %s\nwant %s", q.At, strings.Join(is, "\n     "), strings.Join(want, "\n     "))
				}
			}
		})
	}
	for _, r := range all {
		if !fired[r.Alert] {
			t.Errorf("%s has no test in which it fires", r.Alert)
		}
	}
}

func (s *scenario) loadSeries(t *testing.T, m *memoryStorage) {
	t.Helper()
	for _, in := range s.Series {
		ls, values, err := promQL.ParseSeriesDesc(in.Series + " " + in.Values)
		if err != nil {
			t.Fatalf("%s %s: %v", in.Series, in.Values, err)
		}
		for i, v := range values {
			if !v.Omitted {
				m.addSample(ls, time.Duration(i)*time.Duration(s.Interval), v.Value)
			}
		}
	}
}

// evaluateAlertRules evaluates alerting rules as Prometheus does. It writes the series ALERTS, which are
// pending until a rule has been true for its duration.
func evaluateAlertRules(t *testing.T, engine *promql.Engine, m *memoryStorage, all []rulefmt.Rule, every, end time.Duration) {
	t.Helper()
	since, last := map[string]time.Duration{}, map[string]labels.Labels{}
	for at := time.Duration(0); at <= end; at += every {
		now, written := map[string]time.Duration{}, map[string]labels.Labels{}
		for _, r := range all {
			held, err := m.query(engine, r.Expr, at)
			if err != nil {
				t.Fatalf("%s: %v", r.Alert, err)
			}
			for _, v := range held {
				b := labels.NewBuilder(v.Metric).Del(model.MetricNameLabel)
				for name, text := range r.Labels {
					b.Set(name, text)
				}
				b.Set(labels.AlertName, r.Alert)
				key, state := b.Labels().String(), "pending"
				began, known := since[key]
				if !known {
					began = at
				}
				now[key] = began
				if at-began >= time.Duration(r.For) {
					state = "firing"
				}
				ls := b.Set(model.MetricNameLabel, "ALERTS").Set("alertstate", state).Labels()
				m.addSample(ls, at, 1)
				written[ls.String()] = ls
			}
		}
		for name, ls := range last {
			if _, still := written[name]; !still {
				m.addSample(ls, at, math.Float64frombits(value.StaleNaN))
			}
		}
		since, last = now, written
	}
}
