package sdk

import (
	"slices"
	"testing"
)

func TestTrackDoesNotAllocate(t *testing.T) {
	var a Activity
	for range 100 * taskShardCount { // each shard gets its first slot
		a.Track("", "/events").End()
	}
	if got := testing.AllocsPerRun(200, func() { a.Track("", "/events").End() }); got != 0 {
		t.Errorf("got %v allocations, want 0", got)
	}
}

func TestRunningTasks(t *testing.T) {
	var a Activity
	var tasks []Task
	for range 100 {
		tasks = append(tasks, a.Track("", "Watch"))
	}
	run, ended := a.Track(KindJob, "collect"), 0
	var named ChannelReport
	got := a.runningTasks(func() { ended++ })
	if named.nameOldestTasks(got); len(got) != 101 || !slices.Equal(named.Tasks, []string{"Watch", "job collect"}) {
		t.Errorf("got %d tasks named %q, want 101 named Watch and job collect", len(got), named.Tasks)
	}
	for task := range slices.Values(tasks) {
		task.End()
	}
	if got := len(a.runningTasks(nil)); got != 1 || ended != 100 {
		t.Errorf("got %d running and %d ended, want 1 and 100", got, ended)
	}
	run.End()
}
