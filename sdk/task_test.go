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
	got := a.summarizeTasks(func() { ended++ })
	if got.count != 101 || !got.names["Watch"] || !got.names["job collect"] {
		t.Errorf("got %+v, want 101 tasks with the names Watch and job collect", got)
	}
	for task := range slices.Values(tasks) {
		task.End()
	}
	if got := a.summarizeTasks(nil).count; got != 1 || ended != 100 {
		t.Errorf("got %d running and %d ended, want 1 and 100", got, ended)
	}
	run.End()
}
