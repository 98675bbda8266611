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

// loadSnapshot contains the results of the load and the counters of the processes at one moment.
type loadSnapshot struct {
	gatewayResult, plainCallerResult dubbotest.Result
	crossings                        map[*dubbotest.Node]map[string]int64
	registryWrites                   map[*dubbotest.Node]int64 // number of writes that the registry has confirmed
}

// takeSnapshot returns the current results and counters.
func (w *testCluster) takeSnapshot() loadSnapshot {
	w.t.Helper()
	m := loadSnapshot{
		gatewayResult: w.gateway.StreamResult(), plainCallerResult: w.plainCaller.StreamResult(),
		crossings: map[*dubbotest.Node]map[string]int64{}, registryWrites: map[*dubbotest.Node]int64{},
	}
	for _, n := range w.sdkProcesses() {
		m.crossings[n] = map[string]int64{}
		for _, c := range n.Counts().Crossings {
			m.crossings[n][string(c.Reason)] += c.Count
		}
		status := n.Naming()
		m.registryWrites[n] = status.Writes - status.Failed
	}
	return m
}

// loadResults contains the results of the load since a mark.
type loadResults struct {
	callCount          int
	failuresByError    map[string]int
	mixedColorRequests map[string]int   // requests that both colours have served
	crossingsByReason  map[string]int64 // cross-colour calls counted by the SDK, by reason
	repliesByInstance  map[string]int   // answers of order, by colour/port
	maxRegistryWrites  map[string]int64 // maximum number of confirmed writes of a process, by app/colour
}

// resultsSinceSnapshot returns the difference to an earlier mark. The counters of a killed process
// are lost, but the results of its callers are not.
func (w *testCluster) resultsSinceSnapshot(m loadSnapshot) loadResults {
	w.t.Helper()
	now := w.takeSnapshot()
	t := loadResults{
		failuresByError: map[string]int{}, mixedColorRequests: map[string]int{}, crossingsByReason: map[string]int64{},
		repliesByInstance: map[string]int{}, maxRegistryWrites: map[string]int64{},
	}
	t.addCallerResults("gateway", m.gatewayResult, now.gatewayResult)
	t.addCallerResults("plain", m.plainCallerResult, now.plainCallerResult)
	for n, reasons := range now.crossings {
		for reason, count := range reasons {
			if more := count - m.crossings[n][reason]; more > 0 {
				t.crossingsByReason[reason] += more
			}
		}
		who := n.Cfg.App + "/" + n.Cfg.Color
		t.maxRegistryWrites[who] = max(t.maxRegistryWrites[who], now.registryWrites[n]-m.registryWrites[n])
	}
	return t
}

func (t *loadResults) addCallerResults(who string, before, now dubbotest.Result) {
	for text, n := range now.Errors {
		if more := n - before.Errors[text]; more > 0 {
			t.failuresByError[who+": "+text] += more
			t.callCount += more
		}
	}
	for tree, n := range now.Replies {
		more := n - before.Replies[tree]
		if more <= 0 {
			continue
		}
		t.callCount += more
		if strings.Contains(tree, "/blue/") && strings.Contains(tree, "/green/") {
			t.mixedColorRequests[who+": "+tree] += more
		}
		if parts := strings.SplitN(tree, "/", 4); len(parts) == 4 {
			t.repliesByInstance[parts[1]+"/"+parts[2]] += more
		}
	}
}

// repliesFromColor returns the number of answers from a colour of order.
func (t *loadResults) repliesFromColor(c sdk.Color) (n int) {
	for port, count := range t.repliesByInstance {
		if strings.HasPrefix(port, c.String()+"/") {
			n += count
		}
	}
	return n
}

// String returns the tally as one line.
func (t *loadResults) String() string {
	return fmt.Sprintf("%d calls, %d failed, %d crossed, counted crossings %v, most writes of a record %d",
		t.callCount, sumCounts(t.failuresByError), sumCounts(t.mixedColorRequests), t.crossingsByReason, slices.Max(slices.Collect(maps.Values(t.maxRegistryWrites))))
}

func sumCounts(m map[string]int) (n int) {
	for _, count := range m {
		n += count
	}
	return n
}

// ignoreFailures removes errors that are unavoidable for callers of one kind.
func (t *loadResults) ignoreFailures(who, text string) {
	maps.DeleteFunc(t.failuresByError, func(failure string, _ int) bool {
		return strings.HasPrefix(failure, who) && strings.Contains(failure, text)
	})
}

// checkNoFailuresOrCrossings fails the test if calls have failed or requests have crossed.
func (t *loadResults) checkNoFailuresOrCrossings(tb testing.TB) {
	tb.Helper()
	if len(t.failuresByError) > 0 {
		tb.Errorf("failed calls: %v, want none", t.failuresByError)
	}
	if len(t.mixedColorRequests) > 0 || len(t.crossingsByReason) > 0 {
		tb.Errorf("requests on both colours: %v, counted crossings %v, want none", t.mixedColorRequests, t.crossingsByReason)
	}
}

// checkWriteLimit fails the test if a process has written its record more often than the given
// number of changes allows.
func (t *loadResults) checkWriteLimit(tb testing.TB, changes int64) {
	tb.Helper()
	for who, n := range t.maxRegistryWrites {
		if n > changes {
			tb.Errorf("%s: %d writes of one record for %d changes, want at most one each", who, n, changes)
		}
	}
}

// awaitMoreCalls waits until each caller has made another batch of calls.
func (w *testCluster) awaitMoreCalls(t *testing.T) {
	t.Helper()
	for _, n := range []*dubbotest.Node{w.gateway, w.plainCaller} {
		made := func() int { r := n.StreamResult(); return sumCounts(r.Replies) + sumCounts(r.Errors) }
		from := made()
		eventually.True(t, n.Cfg.App+" goes on", func() bool { return made() >= from+callsPerBatch })
	}
}
