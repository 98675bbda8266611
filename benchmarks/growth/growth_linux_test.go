package growth

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/benchmarks"
)

// The limits for ten times the size. A linear cost grows at most tenfold, and a quadratic one a hundredfold.
const (
	maxRequestGrowth = 12
	maxCPUGrowth     = 20 // CPU time also has noise
)

// commands has the commands that read channels or processes. shop has a release, and team-0 is idle.
var commands = []string{
	"status shop", "get", "get shop", "get team-0", "report shop", "releases shop", "history shop", "agent list shop", "explain shop",
	"wait shop", "channel get shop", "gray get shop", "lane list", "line list", "job list", "settings", "plan plan.yaml", "backup backup.json", "lint",
}

var pages = []string{"/", "/channels/shop", "/channels/team-0", "/channels/shop/history", "/jobs", "/messages", "/explain"}

const (
	// scrapeInterval is longer than the exporter reuses a reading.
	scrapeInterval = 5100 * time.Millisecond
	// pageInterval is how long a page stays open for each load.
	pageInterval = 2 * time.Second
)

// row is the cost of one use at each size.
type row struct {
	name  string
	costs []cost
	// isPaced means that the program polls, and pauses longer on a slow machine. No limit can hold for its cost.
	isPaced bool
}

// TestGrowth measures at a usual size and at ten times that. Its short form has a fifth of these sizes, and leaves out the
// panel and the limit of the CPU time.
func TestGrowth(t *testing.T) {
	usual, rounds := 4, 1
	if benchmarks.InFull() {
		usual, rounds = 20, 3
	}
	path := buildCommand(t)
	var rows []*row
	for _, channels := range []int{usual, 10 * usual} {
		t.Run(fmt.Sprint(channels, " channels"), func(t *testing.T) {
			measureAll(t, newProgram(t, path, startCompany(t, channels)), func(name string, isPaced bool, use func() cost) {
				i := slices.IndexFunc(rows, func(r *row) bool { return r.name == name })
				if i < 0 {
					i, rows = len(rows), append(rows, &row{name: name, isPaced: isPaced})
				}
				rows[i].costs = append(rows[i].costs, meanOf(rounds, use))
			})
		})
	}
	if t.Failed() {
		return
	}
	table := []string{fmt.Sprintf("| | CPU time, %d → %d channels | growth | requests to Nacos |", usual, 10*usual), "|---|--:|--:|--:|"}
	for _, r := range rows {
		few, many := r.costs[0], r.costs[1]
		table = append(table, fmt.Sprintf("| %s | %s → %s | %.1f | %d → %d |",
			r.name, benchmarks.Span(float64(few.cpu)), benchmarks.Span(float64(many.cpu)), float64(many.cpu)/float64(few.cpu), few.requests, many.requests))
		if !r.isPaced {
			checkGrowth(t, r.name, few, many)
		}
	}
	benchmarks.Show(t, "growth", table)
}

func measureAll(t *testing.T, p *program, add func(name string, isPaced bool, use func() cost)) {
	for _, line := range commands {
		add("`"+line+"`", false, func() cost { return p.run(t, line) })
	}
	exporter := p.serve(t, "metrics", "/metrics")
	add("a scrape", false, func() cost { return exporter.loadAfter(t, scrapeInterval, isCompleteScrape) })
	exporter.stop()
	if !benchmarks.InFull() {
		return
	}
	for _, path := range pages { // a panel keeps reading for the pages that it has shown
		panel := p.serve(t, "panel --tokens tokens --name-server=", path)
		add("the page `"+path+"`", true, func() cost { return panel.loadAfter(t, pageInterval, isCompletePage) })
		panel.stop()
	}
}

var unreadableSeries = regexp.MustCompile(`(?m)^bluegreen_(channel|reports)_readable\S* 0$`)

func isCompleteScrape(body string) bool {
	return strings.Contains(body, `bluegreen_channel_readable{channel="shop"} 1`) && !unreadableSeries.MatchString(body)
}

func isCompletePage(body string) bool { return strings.Contains(body, "</html>") }

func meanOf(rounds int, use func() cost) (mean cost) {
	for range rounds {
		c := use()
		mean = cost{mean.cpu + c.cpu, mean.requests + c.requests, mean.connections + c.connections}
	}
	return cost{mean.cpu / time.Duration(rounds), mean.requests / int64(rounds), mean.connections / int64(rounds)}
}

func checkGrowth(t *testing.T, name string, few, many cost) {
	t.Helper()
	if many.requests > maxRequestGrowth*few.requests {
		t.Errorf("%s: %d requests have become %d, want at most %d times as many", name, few.requests, many.requests, maxRequestGrowth)
	}
	maxConnections := 2*few.connections + 1 // a client may reconnect
	if name == "`explain shop`" {           // it connects to the registry for each service of the channel
		maxConnections = maxRequestGrowth * few.connections
	}
	if many.connections > maxConnections {
		t.Errorf("%s: %d connections have become %d, want at most %d", name, few.connections, many.connections, maxConnections)
	}
	if benchmarks.InFull() && many.cpu > maxCPUGrowth*few.cpu {
		t.Errorf("%s: %s of CPU time have become %s, want at most %d times as much", name, few.cpu, many.cpu, maxCPUGrowth)
	}
}
