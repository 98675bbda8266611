// Package job is for services: it runs timed jobs that follow the rules of a release. A service adds
// its jobs with package job/cron, and takes their options and types from here.
//
// A job is divided into shards (type [Shard]). At each trigger time, every shard runs once, on one
// process of a colour at stage full. [Assign] distributes the shards over these processes, and a
// claim that is written by compare-and-set ensures that only one process runs a shard. Each process
// computes the same assignment. The owner of a shard renews its claim while the function runs.
//
// A drained colour starts no runs, whatever their cause. Its running shards finish, and the agent
// report of the process shows when none is left. Processes in a lane run a job only when an
// operator requests a run in that lane.
package job

// Files: reconcile.go, assign.go and ramp.go select the shards of a process. gate.go admits a run, claim.go claims
// its shard, and run.go executes it. gate_history.go and progress.go report the runs that do not start.
