package faults_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// mark contains the results of the load and the counters of the processes at one moment.
type mark struct {
	gateway, plain dubbotest.Result
	crossings      map[*dubbotest.Node]map[string]int64
	writes         map[*dubbotest.Node]int64 // number of writes that the registry has confirmed
}

// mark returns the current results and counters.
func (w *testCluster) mark() mark {
	w.t.Helper()
	m := mark{
		gateway: w.gateway.Streamed(), plain: w.plain.Streamed(),
		crossings: map[*dubbotest.Node]map[string]int64{}, writes: map[*dubbotest.Node]int64{},
	}
	for _, n := range w.nodes() {
		m.crossings[n] = map[string]int64{}
		for _, c := range n.Counts().Crossings {
			m.crossings[n][string(c.Reason)] += c.Count
		}
		status := n.Naming()
		m.writes[n] = status.Writes - status.Failed
	}
	return m
}

// tally contains the results of the load since a mark.
type tally struct {
	calls     int
	failed    map[string]int
	crossed   map[string]int   // requests that both colours have served
	crossings map[string]int64 // cross-colour calls counted by the SDK, by reason
	ports     map[string]int   // answers of order, by colour/port
	writes    map[string]int64 // maximum number of confirmed writes of a process, by app/colour
}

// since returns the difference to an earlier mark. The counters of a killed process are lost, but
// the results of its callers are not.
func (w *testCluster) since(m mark) tally {
	w.t.Helper()
	now := w.mark()
	t := tally{
		failed: map[string]int{}, crossed: map[string]int{}, crossings: map[string]int64{},
		ports: map[string]int{}, writes: map[string]int64{},
	}
	t.add("gateway", m.gateway, now.gateway)
	t.add("plain", m.plain, now.plain)
	for n, reasons := range now.crossings {
		for reason, count := range reasons {
			if more := count - m.crossings[n][reason]; more > 0 {
				t.crossings[reason] += more
			}
		}
		who := n.Cfg.App + "/" + n.Cfg.Color
		t.writes[who] = max(t.writes[who], now.writes[n]-m.writes[n])
	}
	return t
}

func (t *tally) add(who string, before, now dubbotest.Result) {
	for text, n := range now.Errors {
		if more := n - before.Errors[text]; more > 0 {
			t.failed[who+": "+text] += more
			t.calls += more
		}
	}
	for tree, n := range now.Replies {
		more := n - before.Replies[tree]
		if more <= 0 {
			continue
		}
		t.calls += more
		if strings.Contains(tree, "/blue/") && strings.Contains(tree, "/green/") {
			t.crossed[who+": "+tree] += more
		}
		if parts := strings.SplitN(tree, "/", 4); len(parts) == 4 {
			t.ports[parts[1]+"/"+parts[2]] += more
		}
	}
}

// on returns the number of answers from a colour of order.
func (t *tally) on(c sdk.Color) (n int) {
	for port, count := range t.ports {
		if strings.HasPrefix(port, c.String()+"/") {
			n += count
		}
	}
	return n
}

// String returns the tally as one line.
func (t *tally) String() string {
	return fmt.Sprintf("%d calls, %d failed, %d crossed, counted crossings %v, most writes of a record %d",
		t.calls, total(t.failed), total(t.crossed), t.crossings, slices.Max(slices.Collect(maps.Values(t.writes))))
}

func total(m map[string]int) (n int) {
	for _, count := range m {
		n += count
	}
	return n
}

// forgive removes errors that are unavoidable for callers of one kind.
func (t *tally) forgive(who, text string) {
	maps.DeleteFunc(t.failed, func(failure string, _ int) bool {
		return strings.HasPrefix(failure, who) && strings.Contains(failure, text)
	})
}

// wantWhole fails the test if calls have failed or requests have crossed.
func (t *tally) wantWhole(tb testing.TB) {
	tb.Helper()
	if len(t.failed) > 0 {
		tb.Errorf("failed calls: %v, want none", t.failed)
	}
	if len(t.crossed) > 0 || len(t.crossings) > 0 {
		tb.Errorf("requests on both colours: %v, counted crossings %v, want none", t.crossed, t.crossings)
	}
}

// wantWrites fails the test if a process has written its record more often than the given number of
// changes allows.
func (t *tally) wantWrites(tb testing.TB, changes int64) {
	tb.Helper()
	for who, n := range t.writes {
		if n > changes {
			tb.Errorf("%s: %d writes of one record for %d changes, want at most one each", who, n, changes)
		}
	}
}

// progress waits until each caller has made another batch of calls.
func (w *testCluster) progress(t *testing.T) {
	t.Helper()
	for _, n := range []*dubbotest.Node{w.gateway, w.plain} {
		made := func() int { r := n.Streamed(); return total(r.Replies) + total(r.Errors) }
		from := made()
		eventually.True(t, n.Cfg.App+" goes on", func() bool { return made() >= from+batch })
	}
}
