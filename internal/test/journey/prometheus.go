package journey

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
)

// prometheusConfig scrapes the services once a minute, which is the default. It scrapes `bluegreen metrics` more
// often, so that it also sees a brief status.
const prometheusConfig = `global: {evaluation_interval: 2s}
rule_files: [rules.yaml]
scrape_configs:
  - {job_name: shop, static_configs: [{targets: [%s]}]}
  - {job_name: bluegreen, scrape_interval: 2s, static_configs: [{targets: [%q]}]}
`

// monitored is a journey with a real Prometheus.
type monitored struct {
	*Journey
	repository fs.FS
	url        string // of Prometheus
}

// startPrometheus scrapes all services of the channel until the row ends.
func (j *Journey) startPrometheus(repository fs.FS) *monitored {
	program, err := exec.LookPath("prometheus")
	j.must(err)
	var targets []string
	for _, u := range j.supervisor.units {
		if u.color != "" {
			targets = append(targets, `"`+u.address+`"`)
		}
	}
	address, exporter := freeport.Addr(j.t), freeport.Addr(j.t)
	m := &monitored{j, repository, "http://" + address}
	j.write("rules.yaml", m.readSource("deploy/prometheus/bluegreen.rules.yaml"))
	j.write("prometheus.yml", fmt.Sprintf(prometheusConfig, strings.Join(targets, ", "), exporter))
	j.Start("metrics", "--listen", exporter)
	j.startLogged("prometheus", program, "--web.listen-address", address)
	return m
}

func (m *monitored) readSource(name string) string {
	text, err := fs.ReadFile(m.repository, name)
	m.must(err)
	return string(text)
}

// manualGates returns the gates of docs/gates.md that query Prometheus, by name. Only their addresses differ.
func (m *monitored) manualGates() map[string]string {
	addresses := strings.NewReplacer("http://prometheus:9090", m.url, "http://smoke.internal/checkout", m.url+"/-/healthy")
	gates := map[string]string{}
	for _, gate := range regexp.MustCompile(`(?m)^  - name: (\S+)\n(?:    .*\n)+`).FindAllStringSubmatch(m.readSource("docs/gates.md"), -1) {
		if strings.Contains(gate[0], "prometheus:") {
			gates[gate[1]] = addresses.Replace(gate[0])
		}
	}
	return gates
}

// querySeries returns the labels of each series that has had a number since the row began.
func (m *monitored) querySeries(query string) (series []map[string]string) {
	m.t.Helper()
	form := url.Values{"query": {query}, "start": {m.began.Format(time.RFC3339)}, "end": {time.Now().Format(time.RFC3339)}, "step": {"1s"}}
	req, err := http.NewRequestWithContext(m.t.Context(), http.MethodGet, m.url+"/api/v1/query_range?"+form.Encode(), http.NoBody)
	m.must(err)
	req.Close = true
	res, err := http.DefaultClient.Do(req)
	m.must(err)
	defer func() { _ = res.Body.Close() }()
	var answer struct {
		Error string
		Data  struct {
			Result []struct {
				Metric map[string]string
				Values [][2]any
			}
		}
	}
	if m.must(json.NewDecoder(res.Body).Decode(&answer)); answer.Error != "" {
		m.t.Fatalf("%s: %s", query, answer.Error)
	}
	for _, r := range answer.Data.Result {
		if slices.ContainsFunc(r.Values, func(point [2]any) bool { return point[1] != "NaN" }) {
			series = append(series, r.Metric)
		}
	}
	return series
}

// firedAlerts returns one name for each alert that has fired. Alerts differ if their labels differ.
func (m *monitored) firedAlerts() (names []string) {
	for _, labels := range m.querySeries(`ALERTS{alertstate="firing"}`) {
		names = append(names, labels["alertname"])
	}
	return names
}

// checkDashboard runs each query of the dashboard. Each result must have the labels of its legend.
func (m *monitored) checkDashboard() {
	var dashboard struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr, LegendFormat string }
		}
	}
	m.must(json.Unmarshal([]byte(m.readSource("deploy/grafana/bluegreen.json")), &dashboard))
	variables := strings.NewReplacer("$__rate_interval", "4m", "$channel", channel) // Grafana takes four scrapes
	// The shop has no consumer, and sends no spans to `bluegreen metrics`.
	absentMetrics, legendLabel := regexp.MustCompile(`bluegreen_(mq|trace)_`), regexp.MustCompile(`\{\{(\w+)\}\}`)
	for _, panel := range dashboard.Panels {
		for _, q := range panel.Targets {
			series := m.querySeries(variables.Replace(q.Expr))
			m.t.Logf("panel %s: %d series", panel.Title, len(series))
			if len(series) == 0 && !absentMetrics.MatchString(q.Expr) {
				m.t.Errorf("panel %s: %s has no data", panel.Title, q.Expr)
			}
			if want := 2 * len(m.chain); strings.Contains(q.LegendFormat, "bluegreen_service") && len(series) < want {
				m.t.Errorf("panel %s: got %v, want each service with both colours", panel.Title, series)
			}
			for _, label := range legendLabel.FindAllStringSubmatch(q.LegendFormat, -1) {
				if slices.ContainsFunc(series, func(labels map[string]string) bool { return labels[label[1]] == "" }) {
					m.t.Errorf("panel %s: got %v, want the label %s", panel.Title, series, label[1])
				}
			}
		}
	}
}
