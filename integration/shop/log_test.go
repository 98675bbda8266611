package shop_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/integration/internal/proc"
	"github.com/bluegreen-go/bluegreen/integration/javacaller"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// pollInterval is the interval between two checks of a condition.
const pollInterval = 100 * time.Millisecond

// releaseLog collects the release's documents from Nacos, because the shop deletes them at its end.
// Each version of the history contains all earlier entries, so a late update loses nothing.
type releaseLog struct {
	mu               sync.Mutex
	history          map[int64]*sdk.Channel       // by revision
	certificateTimes map[sdk.Color]map[int64]bool // times of the certificates in milliseconds
}

// watchRelease collects the release's documents until the test ends.
func watchRelease(t *testing.T, addr string) *releaseLog {
	t.Helper()
	n := rulestest.Open(t, addr, rulesGroup)
	l := &releaseLog{history: map[int64]*sdk.Channel{}, certificateTimes: map[sdk.Color]map[int64]bool{sdk.Blue: {}, sdk.Green: {}}}
	watch := func(dataID string, changed func(string)) {
		if _, err := n.Watch(dataID, changed); err != nil {
			t.Fatal(err)
		}
	}
	watch(catalog.History+channelName, l.onHistory)
	for _, color := range sdk.Colors {
		watch(catalog.Certificate+channelName+"."+color.String(), func(text string) { l.onCertificate(color, text) })
	}
	return l
}

// onHistory processes the channel's history.
func (l *releaseLog) onHistory(text string) {
	var history struct {
		Entries []documents.Entry `yaml:"entries"`
	}
	if err := yaml.Unmarshal([]byte(text), &history); err != nil {
		return // checkJavaCalls will detect the missing entries
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, e := range history.Entries {
		if ch, err := e.Channel(); err == nil {
			l.history[e.Revision] = ch
		}
	}
}

// onCertificate processes a certificate.
func (l *releaseLog) onCertificate(color sdk.Color, text string) {
	var c store.Certificate
	if err := json.Unmarshal([]byte(text), &c); err != nil || !c.Drained {
		return // checkJavaCalls will detect the missing certificate
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.certificateTimes[color][c.At.UnixMilli()] = true
}

// sortedRevisions returns the channel's documents, sorted by revision.
func (l *releaseLog) sortedRevisions() []*sdk.Channel {
	l.mu.Lock()
	defer l.mu.Unlock()
	var all []*sdk.Channel
	for _, ch := range l.history {
		all = append(all, ch)
	}
	slices.SortFunc(all, func(a, b *sdk.Channel) int { return int(a.Revision - b.Revision) })
	return all
}

// isFinished reports whether the channel is idle again.
func (l *releaseLog) isFinished() bool {
	all := l.sortedRevisions()
	was := slices.ContainsFunc(all, (*sdk.Channel).IsActive)
	return was && !all[len(all)-1].IsActive()
}

// awaitCondition waits for the condition while the shop runs.
func (l *releaseLog) awaitCondition(t *testing.T, shop *proc.Process, limit time.Duration, what string, ok func() bool) {
	t.Helper()
	deadline := time.Now().Add(limit)
	for !ok() {
		select {
		case <-shop.Done():
			t.Fatalf("the shop has ended (%v) before %s", shop.Err(), what)
		case <-time.After(pollInterval):
		}
		if time.Now().After(deadline) {
			t.Fatalf("timed out after %v waiting until: %s", limit, what)
		}
	}
}

// timeRange is a period of time.
type timeRange struct{ begin, end time.Time }

// overlaps reports whether the span overlaps the period between from and to.
func (s timeRange) overlaps(from, to time.Time) bool {
	return !to.Before(s.begin) && !from.After(s.end)
}

// drainedPeriods returns the periods in which each colour was drained: from its certificate until
// the next document that returns the colour to service.
func (l *releaseLog) drainedPeriods() map[sdk.Color][]timeRange {
	all := l.sortedRevisions()
	l.mu.Lock()
	defer l.mu.Unlock()
	spans := map[sdk.Color][]timeRange{}
	for color, seen := range l.certificateTimes {
		for ms := range seen {
			s := timeRange{begin: time.UnixMilli(ms)}
			for _, ch := range all {
				if s.end.IsZero() && ch.Publish.At.After(s.begin) && ch.Stage.Of(color) != sdk.Out {
					s.end = ch.Publish.At
				}
			}
			spans[color] = append(spans[color], s)
		}
	}
	return spans
}

// abortPeriods returns the periods in which requests may cross. The shop has one abort. This is the
// only step that removes the share and the consumers of a colour in the same publish.
func (l *releaseLog) abortPeriods() (spans []timeRange) {
	all := l.sortedRevisions()
	for i := 1; i < len(all); i++ {
		for _, color := range sdk.Colors {
			if all[i-1].Share.Of(color) > 0 && all[i].Share.Of(color) == 0 && all[i].Stage.Of(color) < sdk.Consuming && all[i].IsActive() {
				at := all[i].Publish.At // whole seconds
				spans = append(spans, timeRange{at, at.Add(time.Second + abortWindow)})
			}
		}
	}
	return spans
}

// activePeriods returns the periods in which requests stay on one colour: one for each release.
func (l *releaseLog) activePeriods() (spans []timeRange) {
	var begin time.Time
	for _, ch := range l.sortedRevisions() {
		switch {
		case ch.IsActive() && begin.IsZero():
			begin = ch.Publish.At
		case !ch.IsActive() && !begin.IsZero():
			spans, begin = append(spans, timeRange{begin, ch.Publish.At}), time.Time{}
		}
	}
	return spans
}

// callNode is one process in the tree of calls in a reply.
type callNode struct {
	Service string      `json:"s"`
	Color   sdk.Color   `json:"c"`
	Version string      `json:"v"`
	PID     int         `json:"p"`
	Calls   []*callNode `json:"k"`
}

// collectColors adds the colours of the channel in the tree to seen.
func (n *callNode) collectColors(seen map[sdk.Color]bool) {
	if n.Service != "ledger" && n.Color != sdk.Neutral { // ledger is in the other channel
		seen[n.Color] = true
	}
	for _, c := range n.Calls {
		c.collectColors(seen)
	}
}

// checkJavaCalls checks the results of the Java caller. A reply contains the IDs of the processes
// that have served it. Each of these processes runs either before or after a drain, so there must
// be no drain between the first and the last occurrence of a reply.
func (l *releaseLog) checkJavaCalls(t *testing.T, loaded time.Time, load javacaller.Tally) {
	t.Helper()
	drains, active, aborts := l.drainedPeriods(), l.activePeriods(), l.abortPeriods()
	if n := len(drains[sdk.Blue]) + len(drains[sdk.Green]); n != expectedCertificates || len(aborts) != 1 {
		t.Errorf("drained: %v, aborted: %v, want %d drains and 1 abort", drains, aborts, expectedCertificates)
	}
	if len(active) != 2 || loaded.After(active[0].begin.Add(time.Second)) {
		t.Errorf("got the releases %v and a load from %s, want two releases under load", active, formatTime(loaded))
	}
	if load.Failed() > load.GivenUp() || load.Total() < minCalls {
		t.Errorf("%d of %d Java calls failed, want none of at least %d: %v", load.Failed(), load.Total(), minCalls, load.Errors)
	}
	crossed, inAbort := 0, 0
	for text, c := range load.Replies {
		var tree callNode
		if err := json.Unmarshal([]byte(text), &tree); err != nil || tree.Service != "order" {
			t.Fatalf("reply %q: %v", text, err)
		}
		seen := map[sdk.Color]bool{}
		tree.collectColors(seen)
		for color := range seen {
			for _, s := range drains[color] {
				if s.overlaps(c.First, c.Last) {
					t.Errorf("%d Java calls at %s reached %s, which was drained from %s: %s", c.N, formatTime(c.First), color, formatTime(s.begin), text)
				}
			}
		}
		if len(seen) < 2 {
			continue
		}
		switch {
		case slices.ContainsFunc(aborts, func(s timeRange) bool { return s.overlaps(c.First, c.Last) }):
			inAbort += c.N
		case slices.ContainsFunc(active, func(s timeRange) bool {
			return c.First.After(s.begin.Add(activationGracePeriod)) && c.Last.Before(s.end.Add(-maxPublishReportDelay))
		}):
			crossed += c.N
			t.Errorf("%d Java calls at %s were served by both colours: %s", c.N, formatTime(c.First), text)
		}
	}
	t.Logf("Java caller: %d calls, %d failed, %d crossed (%d in the abort window); drained: %s", load.Total(), load.Failed(), crossed, inAbort, describeDrains(drains))
}

// activationGracePeriod is how long after the activation requests may still use both colours: the
// processes must read the document, and earlier requests must end.
const activationGracePeriod = 5 * time.Second

// maxPublishReportDelay is the maximum delay with which the shop reports a publish, because it
// reads the document once more first. After the end of the release, requests need not stay on one
// colour.
const maxPublishReportDelay = 5 * time.Second

func formatTime(t time.Time) string { return t.Format("15:04:05.000") }

func describeDrains(drains map[sdk.Color][]timeRange) (text string) {
	for _, color := range sdk.Colors {
		for _, s := range drains[color] {
			text += fmt.Sprintf("%s for %.0f s; ", color, s.end.Sub(s.begin).Seconds())
		}
	}
	return text
}
