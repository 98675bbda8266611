package jobs_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/joblog"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/sdk"
	sdknacos "github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// awaitBlueReportsDrained waits until the process of blue reports that it follows the newest rules.
func (w *testService) awaitBlueReportsDrained(n *sdknacos.Nacos) {
	w.t.Helper()
	from := time.Now()
	w.awaitLogCondition("the process follows the rules again", func([]joblog.Entry) bool {
		reports, err := n.Agents(w.t.Context())
		if err != nil {
			return false
		}
		for _, r := range reports {
			of, _ := r.Of(channelName)
			for _, work := range of.Work {
				if r.Identity.Color == sdk.Blue && work.Quiet() {
					return true
				}
			}
		}
		return false
	})
	w.logf("the process said that it is drained %.1f s after the line was whole", time.Since(from).Seconds())
}

// testNacosCrash kills Nacos while shards are running.
func testNacosCrash(t *testing.T, n *testNetwork) {
	w := newTestService(t, workerConfig{Service: "crashes", Address: n.addr, Every: 5 * time.Second, Items: 4, Takes: 2 * time.Second})
	w.startProcess("one", sdk.Neutral)
	w.startProcess("two", sdk.Neutral)
	w.awaitProcessesReady()
	w.awaitAllShardsStarted(w.nextTriggerTime(0))
	w.awaitLogCondition("a shard runs", func(all []joblog.Entry) bool { return len(unfinishedRuns(all, matchAnyEntry)) > 0 })
	n.server.Kill()
	const underWay = time.Second // time for runs with a claim to start
	from := time.Now().Add(underWay)
	missed := w.nextTriggerTime(underWay)
	time.Sleep(time.Until(missed.Add(underWay))) // real clock: a trigger time must pass while Nacos is down
	to := time.Now()
	if err := n.server.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	served := time.Now()
	if got := matchingRunStarts(w.logEntries(), func(e joblog.Entry) bool { return e.At.After(from) && e.At.Before(to) }); len(got) > 0 {
		t.Errorf("begun without Nacos: %v", got)
	}
	w.logf("Nacos was away for %.1f s", served.Sub(from).Seconds())
	w.awaitLogCondition("all items have begun again", func(all []joblog.Entry) bool {
		items := map[int]bool{}
		for _, e := range matchingRunStarts(all, func(e joblog.Entry) bool { return e.At.After(to) }) {
			items[e.Shard] = true
		}
		return len(items) == w.baseConfig.Items
	})
	w.logf("all items have begun again %.1f s after it served", time.Since(served).Seconds())
	w.awaitAllShardsStarted(w.nextTriggerTime(0))
	w.stopAndRequireCleanLog()
}

// testClockSkew runs processes with fast and slow clocks, and moves shards between them. Each
// trigger time must still have exactly one run of each shard.
func testClockSkew(t *testing.T, n *testNetwork) {
	const wrong = 5 * time.Second
	w := newTestService(t, workerConfig{Service: "clocks", Address: n.addr, Every: 3 * wrong, Items: 6, Takes: time.Second})
	fast := func(p *workerConfig) { p.Ahead = wrong }
	w.startProcess("fast", sdk.Neutral, fast)
	w.startProcess("right", sdk.Neutral)
	w.startProcess("slow", sdk.Neutral, func(p *workerConfig) { p.Ahead = -wrong })
	w.awaitProcessesReady()
	first := w.nextTriggerTime(wrong)
	w.awaitAllShardsStarted(first)
	w.stopProcesses("fast")
	w.awaitAllShardsStarted(first.Add(w.baseConfig.Every))
	w.startProcess("fast again", sdk.Neutral, fast)
	w.awaitProcessesReady()
	w.awaitAllShardsStarted(first.Add(2*w.baseConfig.Every), first.Add(3*w.baseConfig.Every))
	w.stopAndRequireCleanLog()
}

// testWriteCountWithManyShards counts the writes to Nacos for many short runs.
func testWriteCountWithManyShards(t *testing.T, n *testNetwork) {
	items, fires := soak.Pick(20, 100), soak.Pick(5, 100)
	w := newTestService(t, workerConfig{Service: "many", Address: n.addr, Every: 5 * time.Second, Items: items, Takes: 200 * time.Millisecond})
	for i := range 4 {
		w.startProcess(fmt.Sprint("process ", i), sdk.Neutral)
	}
	w.awaitProcessesReady()
	var due []time.Time
	for at := w.nextTriggerTime(0); len(due) < fires; at = at.Add(w.baseConfig.Every) {
		due = append(due, at)
	}
	w.awaitAllShardsStarted(due...)
	w.stopAndRequireCleanLog()
	runs, writes := len(matchingRunStarts(w.logEntries(), matchAnyEntry)), 0
	for i := range items {
		writes += countDocumentWrites(t, n.server, w.baseConfig.rulesGroup()+"_JOB", job.ItemDataID(w.baseConfig.Service, jobName, i))
	}
	w.logf("Nacos has written %d documents for %d runs", writes, runs)
	if writes > 3*runs { // two writes for each run; on a busy server, a write may be repeated after a lost answer
		t.Errorf("%d documents written for %d runs, want two for each", writes, runs)
	}
}

// countDocumentWrites returns the number of writes of a document from its history in Nacos.
func countDocumentWrites(t *testing.T, server *nacos.Server, group, id string) int {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), leaseWaitTimeout)
	defer cancel()
	query := url.Values{"dataId": {id}, "groupName": {group}, "pageNo": {"1"}, "pageSize": {"1"}}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+server.Addr()+"/nacos/v3/admin/cs/history/list?"+query.Encode(), nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Close = true
	res, err := login.Do(http.DefaultClient, req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	var answer struct {
		Message string
		Data    struct{ TotalCount int }
	}
	if err := json.NewDecoder(res.Body).Decode(&answer); err != nil || res.StatusCode != http.StatusOK || answer.Data.TotalCount == 0 {
		t.Fatalf("history of %s: %s %q, %v", id, res.Status, answer.Message, err)
	}
	return answer.Data.TotalCount
}
