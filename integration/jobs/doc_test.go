// Package jobs_test runs timed jobs with a real Nacos. The jobs run in separate processes that are
// drained, killed, frozen and disconnected, or have wrong clocks. All processes log the start and
// end of their runs, and internal/test/joblog checks the log: runs of a shard must not overlap,
// each trigger time must have exactly one run of each shard, and no run may start on a drained
// colour.
package jobs_test
