package regload

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/registry/jitter"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/namingmodel"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var update = flag.Bool("update", false, "write the tables into README.md")

func TestMain(m *testing.M) {
	leakcheck.Main(m)
}

// journal records the writes to the registry.
type journal struct {
	mu        sync.Mutex
	startedAt time.Time
	writes    []Write
}

func (j *journal) reset() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.startedAt, j.writes = time.Now(), nil
}

func (j *journal) snapshot() []Write {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.writes
}

func (j *journal) add(service string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.writes = append(j.writes, Write{time.Since(j.startedAt), service})
}

// publish publishes rules for all services. The share alternates with each revision, so that every
// record changes.
func publish(t *testing.T, source *sdk.MemorySource, e Topology, revision int64, jitter time.Duration) {
	t.Helper()
	share := sdk.PerColor[int]{Blue: 3, Green: 1}
	if revision%2 == 0 {
		share = sdk.PerColor[int]{Blue: 1, Green: 3}
	}
	ch := sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "load", Revision: revision, State: sdk.Active,
		Share: share, Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	}
	for i := range e.Services {
		ch.Services = append(ch.Services, fmt.Sprint("service-", i))
	}
	doc, err := ch.Document()
	if err != nil {
		t.Fatal(err)
	}
	bound := sdk.Duration(jitter)
	ix := sdk.Index{APIVersion: sdk.APIVersion, Revision: revision, Channels: map[string]int64{"load": revision}, Settings: sdk.Settings{JitterMax: &bound}}
	index, err := ix.Document()
	if err != nil {
		t.Fatal(err)
	}
	source.Put(catalog.Index, index)
	source.Put(sdk.ChannelDataID("load"), doc)
}

// simulate runs the registry code of all processes on a fake clock. It returns the load of one
// change of the rules for each limit of the random delay.
func simulate(t *testing.T, e Topology, jitters []time.Duration) (loads []Load) {
	random := rand.New(rand.NewPCG(1, 2)) // a fixed seed, so that the results are reproducible
	var mu sync.Mutex
	delay := func(limit time.Duration) time.Duration {
		mu.Lock()
		defer mu.Unlock()
		return time.Duration(random.Int64N(int64(limit) + 1))
	}
	synctest.Test(t, func(t *testing.T) {
		source, err := sdk.NewMemorySource()
		if err != nil {
			t.Fatal(err)
		}
		publish(t, source, e, 1, 0)
		j := &journal{startedAt: time.Now()}
		silent := slog.New(slog.DiscardHandler)
		var clients []*sdk.Client
		for i := range e.Processes() {
			id := sdk.Identity{Service: fmt.Sprint("service-", i%e.Services), Color: sdk.Colors[i/e.Services%2], Boot: fmt.Sprint(i)}
			c, err := sdk.NewClient(id, source, sdk.WithLogger(silent), sdk.WithLastGoodFile(""), sdk.WithPollInterval(24*time.Hour))
			if err != nil {
				t.Fatal(err)
			}
			clients = append(clients, c)
			inner := new(namingmodel.Registry).NewClient(nil) // a registry for each process saves the pushes, which Measure computes
			inner.OnWrite = j.add
			n := registry.Decorate(inner, c, registry.WithJitter(delay))
			if _, err := n.RegisterInstance(vo.RegisterInstanceParam{ServiceName: id.Service, Ip: "10.0.0.1", Port: uint64(i + 1)}); err != nil {
				t.Fatal(err)
			}
		}
		awaitWrites()
		for i, jitter := range jitters {
			j.reset()
			publish(t, source, e, int64(i+2), jitter)
			awaitWrites()
			loads = append(loads, Measure(e, j.snapshot()))
		}
		for _, c := range clients {
			if err := c.Shutdown(context.Background()); err != nil {
				t.Fatal(err)
			}
		}
	})
	return loads
}

// awaitWrites waits for all delays, and for the check after each write.
func awaitWrites() {
	time.Sleep(2 * time.Minute) // in fake time
	synctest.Wait()
}

var (
	thousandProcesses    = Topology{Services: 50, Replicas: 20, Callers: 3}
	tenThousandProcesses = Topology{Services: 250, Replicas: 40, Callers: 3}
	documentedJitters    = []time.Duration{0, time.Second, 5 * time.Second, 30 * time.Second}
)

// maxWritesPerSecond is the limit of writes per second for which the test requests the advised delay.
const maxWritesPerSecond = 200

const docPath = "README.md"

// TestRegistryLoadMatchesDocs compares the table of the documentation with the simulation, and checks that the delay
// of jitter.Advise keeps its limit. The sample covers two rows of the table.
func TestRegistryLoadMatchesDocs(t *testing.T) {
	estates, jitters := []Topology{thousandProcesses}, []time.Duration{0, 5 * time.Second}
	if *update || soak.On() {
		estates, jitters = append(estates, tenThousandProcesses), documentedJitters
	}
	rows := documentedRows(t)
	var table []string
	for _, e := range estates {
		loads := simulate(t, e, append(slices.Clone(jitters), jitter.Advise(e.Processes(), maxWritesPerSecond)))
		if l := loads[len(jitters)]; l.PeakWritesPerSecond > maxWritesPerSecond {
			t.Errorf("%d processes with the advised jitter: %d writes in a second, want at most %d", e.Processes(), l.PeakWritesPerSecond, maxWritesPerSecond)
		}
		for i, l := range loads[:len(jitters)] {
			if l.Writes != e.Processes() {
				t.Errorf("%d processes, jitter %v: %d writes, want one each", e.Processes(), jitters[i], l.Writes)
			}
			if l.LastWriteAt > jitters[i] {
				t.Errorf("%d processes: the last write came after %v, want at most %v", e.Processes(), l.LastWriteAt, jitters[i])
			}
			row := formatRow(e, jitters[i], l)
			table = append(table, row)
			if is, ok := rows[rowKey(row)]; !*update && (!ok || !areRowsSimilar(is, row)) {
				t.Errorf("README.md has %q, want about %q (BLUEGREEN_SOAK=1 go test ./internal/test/regload -update)", is, row)
			}
		}
	}
	if *update {
		writeTable(t, "load", tableHeader, table)
	}
}

var tableHeader = []string{
	"| processes | jitter | writes | most in 100 ms | most in 1 s | last after | lists pushed | most in 1 s | entries in them |",
	"|--:|--:|--:|--:|--:|--:|--:|--:|--:|",
}

func formatRow(e Topology, jitter time.Duration, l Load) string {
	return fmt.Sprintf("| %d | %v | %d | %s | %s | %.1f s | %s | %s | %s |", e.Processes(), jitter, l.Writes,
		formatRounded(l.PeakWritesPer100ms), formatRounded(l.PeakWritesPerSecond), l.LastWriteAt.Seconds(), formatRounded(l.Pushes), formatRounded(l.PeakPushes), formatRounded(l.PeakHosts))
}

// formatRounded returns a number with two significant digits.
func formatRounded(n int) string {
	if n < 100 {
		return strconv.Itoa(n)
	}
	unit := math.Pow(10, math.Floor(math.Log10(float64(n)))-1)
	return strconv.Itoa(int(math.Round(float64(n)/unit) * unit))
}

// rowKey returns the cells that identify a row.
func rowKey(row string) string {
	cells := strings.Split(row, "|")
	return strings.Join(cells[:min(3, len(cells))], "|")
}

var numberPattern = regexp.MustCompile(`[0-9.]+`)

// areRowsSimilar reports whether the figures of two rows are similar. They contain random influences.
func areRowsSimilar(a, b string) bool {
	x, y := numberPattern.FindAllString(a, -1), numberPattern.FindAllString(b, -1)
	if len(x) != len(y) {
		return false
	}
	for i := range x {
		p, _ := strconv.ParseFloat(x[i], 64)
		q, _ := strconv.ParseFloat(y[i], 64)
		if math.Abs(p-q) > 5+0.25*max(p, q) {
			return false
		}
	}
	return true
}

// TestJitterAdviceMatchesDocs compares the second table with the results of jitter.Advise.
func TestJitterAdviceMatchesDocs(t *testing.T) {
	limits := []float64{100, 200, 500, 1000}
	table := []string{"| records | 100/s | 200/s | 500/s | 1000/s |", "|--:|--:|--:|--:|--:|"}
	for _, n := range []int{200, 500, 1000, 2000, 5000, 10000} {
		line := fmt.Sprintf("| %d |", n)
		for _, limit := range limits {
			line += fmt.Sprintf(" %v |", jitter.Advise(n, limit))
		}
		table = append(table, line)
	}
	if *update {
		writeTable(t, "advice", nil, table)
	} else if text := readTable(t, "advice"); text != strings.Join(table, "\n") {
		t.Errorf("README.md has\n%s\nwant\n%s", text, strings.Join(table, "\n"))
	}
}

func TestMeasure(t *testing.T) {
	e := Topology{Services: 2, Replicas: 3, Callers: 2}
	ms := func(n int) time.Duration { return time.Duration(n) * time.Millisecond }
	got := Measure(e, []Write{{ms(0), "a"}, {ms(100), "a"}, {ms(500), "a"}, {ms(501), "a"}, {ms(250), "b"}, {ms(3000), "b"}})
	want := Load{Writes: 6, PeakWritesPer100ms: 2, PeakWritesPerSecond: 5, LastWriteAt: ms(3000), Pushes: 4 * 6, PeakPushes: 3 * 6, PeakHosts: 3 * 6 * 3}
	if got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got := Measure(e, nil); got != (Load{}) {
		t.Errorf("of nothing: %+v", got)
	}
}

// documentedRows returns the rows of the table by their key.
func documentedRows(t *testing.T) map[string]string {
	t.Helper()
	rows := map[string]string{}
	for line := range strings.Lines(readTable(t, "load")) {
		line = strings.TrimSpace(line)
		rows[rowKey(line)] = line
	}
	return rows
}

func tableMarkers(name string) (begin, end string) {
	return "<!-- " + name + ": BLUEGREEN_SOAK=1 go test ./internal/test/regload -update -->\n", "\n<!-- end -->"
}

// readTable returns a table of the page.
func readTable(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(docPath)
	if err != nil {
		t.Fatal(err)
	}
	begin, end := tableMarkers(name)
	_, rest, found := strings.Cut(string(b), begin)
	text, _, closed := strings.Cut(rest, end)
	if !found || !closed {
		t.Fatalf("%s has no table %q", docPath, name)
	}
	return text
}

// writeTable replaces a table of the page.
func writeTable(t *testing.T, name string, head, rows []string) {
	t.Helper()
	old := readTable(t, name)
	b, err := os.ReadFile(docPath)
	if err != nil {
		t.Fatal(err)
	}
	begin, end := tableMarkers(name)
	text := strings.Replace(string(b), begin+old+end, begin+strings.Join(append(head, rows...), "\n")+end, 1)
	if err := os.WriteFile(docPath, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}
