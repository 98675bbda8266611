package tally

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

const testShards = 2

// jobFixture is a run of the job in fake time. Each test adds one fault.
type jobFixture struct {
	*Collector
	token int64
}

// runShard runs one shard for the newest trigger time. This takes 10 ms.
func (s *jobFixture) runShard(number int, color sdk.Color, tree *CallNode, err string) {
	s.token++
	now := time.Now()
	run := ShardRun{At: now, Job: "settle", Shard: number, TriggerTime: now.Truncate(time.Second), Token: s.token}
	s.RecordShardRuns("order "+color.String(), color, []ShardRun{run})
	time.Sleep(10 * time.Millisecond)
	run.At, run.IsEnd, run.Tree, run.Err = time.Now(), true, tree, err
	s.RecordShardRuns("order "+color.String(), color, []ShardRun{run})
}

// runAllShards waits for the next trigger time and runs all shards.
func (s *jobFixture) runAllShards(color sdk.Color) {
	time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second)))
	for i := range testShards {
		s.runShard(i, color, node("order", color, node("payment", color)), "")
	}
}

func TestVerdictReportsJobFailures(t *testing.T) {
	crossing := node("order", sdk.Blue, node("payment", sdk.Green))
	for _, c := range []struct {
		name  string
		spoil func(*jobFixture)
		want  JobResults // in addition to the runs of the correct case
		fails string     // part of the failure, or "" for none
	}{
		{"good", func(*jobFixture) {}, JobResults{}, ""},
		{"a trigger time without a run", func(*jobFixture) { time.Sleep(time.Second) }, JobResults{RequiredRuns: 2, MissedRuns: 2}, "2 job shards were not started"},
		{"a missed shard", func(s *jobFixture) {
			time.Sleep(time.Second)
			s.runShard(1, sdk.Blue, nil, "")
		}, JobResults{RequiredRuns: 2, StartedRuns: 1, MissedRuns: 1}, "1 job shards were not started"},
		{"a shard that starts twice", func(s *jobFixture) { s.runShard(1, sdk.Blue, nil, "") }, JobResults{StartedRuns: 1, DuplicateRuns: 1}, "1 job shards were started twice"},
		{"old tokens", func(s *jobFixture) { s.token -= testShards }, JobResults{StaleTokens: 2}, "2 job shards had a stale fencing token"},
		{"a drained process, new or old", func(s *jobFixture) {
			s.RecordCertificate("shop", sdk.Blue, time.Now())
			s.runAllShards(sdk.Blue)
		}, JobResults{RequiredRuns: 2, StartedRuns: 2, RunsOnDrainedColor: 2}, "2 job shards were started by a drained process"},
		{"the other colour", func(s *jobFixture) {
			s.RecordCertificate("shop", sdk.Blue, time.Now())
			s.runAllShards(sdk.Green)
		}, JobResults{RequiredRuns: 2, StartedRuns: 2}, ""},
		{"a reopened colour", func(s *jobFixture) {
			s.RecordCertificate("shop", sdk.Blue, time.Now())
			s.RecordReopening("shop", sdk.Blue, time.Now())
			s.runAllShards(sdk.Blue)
		}, JobResults{RequiredRuns: 2, StartedRuns: 2}, ""},
		{"calls of both colours", func(s *jobFixture) {
			time.Sleep(time.Second)
			s.runShard(0, sdk.Blue, crossing, "")
			s.runShard(1, sdk.Blue, nil, "")
		}, JobResults{RequiredRuns: 2, StartedRuns: 2}, "1 requests were served by both colours"},
		{"a failed call", func(s *jobFixture) {
			time.Sleep(time.Second)
			s.runShard(0, sdk.Blue, nil, "refused")
			s.runShard(1, sdk.Blue, nil, "")
		}, JobResults{RequiredRuns: 2, StartedRuns: 2}, "1 requests failed"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &jobFixture{Collector: NewCollector(testChannels, testPrice)}
				s.SetStickyCheck("shop", true)
				s.runShard(0, sdk.Blue, nil, "the shop is starting")
				s.StartJobCheck(Job{Name: "settle", Service: "order", Shards: testShards, Interval: time.Second})
				s.runAllShards(sdk.Blue)
				c.spoil(s)
				s.runAllShards(sdk.Green)
				if !s.HaveAllShardsStarted() {
					t.Error("not settled after a whole fire")
				}
				s.verify(t, c.want, c.fails)
			})
		})
	}
}

// verify compares the verdict. The correct case has two trigger times for two shards, and one
// earlier start.
func (s *jobFixture) verify(t *testing.T, want JobResults, fails string) {
	t.Helper()
	want.RequiredRuns += 4
	want.StartedRuns += 5
	v := s.Verdict(Expectation{NeedsJobRuns: true}, nil, 0, nil)
	if v.Jobs != want {
		t.Errorf("got %+v, want %+v", v.Jobs, want)
	}
	bad := slices.DeleteFunc(v.Failures, func(f string) bool {
		return !strings.Contains(f, "job") && !strings.Contains(f, "requests")
	})
	if all := strings.Join(bad, "\n"); (fails == "") != (all == "") || !strings.Contains(all, fails) {
		t.Errorf("failures %q, want %q", all, fails)
	}
}

// TestHaveAllShardsStartedWaitsForEveryShard also checks that later trigger times
// are not checked.
func TestHaveAllShardsStartedWaitsForEveryShard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &jobFixture{Collector: NewCollector(testChannels, testPrice)}
		s.StartJobCheck(Job{Name: "settle", Service: "order", Shards: testShards, Interval: time.Second})
		if s.HaveAllShardsStarted() {
			t.Error("settled before the first fire")
		}
		s.runAllShards(sdk.Blue)
		time.Sleep(time.Second)
		s.runShard(0, sdk.Blue, nil, "")
		if s.HaveAllShardsStarted() {
			t.Error("settled with half a fire")
		}
		if v := s.Verdict(Expectation{}, nil, 0, nil); v.Jobs.MissedRuns != 1 {
			t.Errorf("%d missed by a job that stands still, want 1", v.Jobs.MissedRuns)
		}
		s.runShard(1, sdk.Green, nil, "")
		if got := s.Stats().ShardsByColor; got != sdk.Both(1) {
			t.Errorf("the newest fire ran on %+v, want one item each", got)
		}
		if !s.HaveAllShardsStarted() {
			t.Error("not settled after a whole fire")
		}
		time.Sleep(time.Second)
		s.runShard(0, sdk.Blue, nil, "")
		if v := s.Verdict(Expectation{}, nil, 0, nil); v.Jobs.MissedRuns != 0 || v.Jobs.RequiredRuns != 4 || v.Jobs.StartedRuns != 5 {
			t.Errorf("after the end: %+v, want 4 due, 5 begun, none missed", v.Jobs)
		}
	})
}
