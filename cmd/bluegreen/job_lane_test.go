package main

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// startLaneProcess starts a process of the service order in a lane.
func (w *jobCluster) startLaneProcess(boot, lane string) {
	w.t.Helper()
	w.Start(sdk.Identity{Service: "order", Lane: lane, Host: "desk", Boot: boot})
}

func TestJobRunInLane(t *testing.T) {
	withJobCluster(t, func(t *testing.T, w *jobCluster) {
		w.mustRun("lane set f-1 order")
		w.mustRun("lane set f-2 payment")
		<-time.After(time.Minute)
		hourly := job.Every(time.Hour)
		w.startLaneProcess("test1", "f-1")
		w.startJob("test1", "settle", hourly, 2, 5*time.Second)
		<-time.After(time.Minute)
		does := func(lane, want string) {
			t.Helper()
			began := time.Now()
			got, err := w.runJobCommand("run", "--lane", lane, "--wait", "--timeout", "1m")
			if err != nil || !strings.Contains(got, want) || time.Since(began) < 5*time.Second {
				t.Errorf("run in %s: got %q, %v after %s, want %q", lane, got, err, time.Since(began), want)
			}
		}
		if got := w.list("order"); !strings.Contains(got, "f-1 1") || !strings.Contains(got, "blocked: only processes in lanes have the job") {
			t.Errorf("got %s", got)
		}
		does("f-1", "order settle  2 shards have run in lane f-1\n")
		w.startJob("boot0", "settle", hourly, 2, 5*time.Second)
		<-time.After(time.Minute)
		checkGolden(t, "job-lane", w.mustRun("job status order settle"))
		does("f-1", "order settle  2 shards have run in lane f-1\n")
		if s := w.status("order", "settle"); s.InLane.Serving != "f-1" || s.Items[1].By != "test1" || s.Nobody != nil {
			t.Errorf("got %+v", s)
		}
		does("f-2", "order settle  2 shards have run in lane f-2\n")
		if s := w.status("order", "settle"); s.InLane.Serving != "" || s.Items[1].By != "boot0" || s.Items[1].Lane != "f-2" {
			t.Errorf("got %+v", s)
		}
		if _, err := w.runJobCommand("run", "--lane", "f-9"); err == nil || !strings.Contains(err.Error(), store.ErrNoLane.Error()) {
			t.Errorf("in a lane that is not there: %v", err)
		}
		w.startLaneProcess("test2", "f-1")
		w.Stop("test1")
		w.startJob("test2", "settle", hourly, 3, 0)
		<-time.After(time.Minute)
		if got, err := w.runJobCommand("run", "--lane", "f-1"); err != nil || !strings.Contains(got, "no shard can start yet: the processes that serve lane f-1 do not have 2 shards") {
			t.Errorf("got %q, %v", got, err)
		}
	})
}
