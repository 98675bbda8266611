// Package line is for services: it selects a version of something that is not a running service: a
// batch engine's home directory, an image, a configuration. A line is a document with named version
// sets. New units of work take one of two sets: current or previous.
//
// This package is frozen: it stays compatible and gets fixes, but no new features.
// It is an extra: no release needs it.
//
//	follower := line.Follow(app.Client(), "spark")
//	unit, err := follower.Begin(ctx, attributes) // attributes of the submitted job
//	if err != nil {
//		return err
//	}
//	defer unit.End()
//	exec.CommandContext(ctx, unit.Value("home")+"/bin/spark-submit", args...)
//
// A unit of work takes its set when it begins and keeps it until it ends, even if the line is
// swapped in the meantime. If a unit outlives its process, another process can resume it, see
// [Follower.Resume]. The functions that decide the colours of requests ([sdk.Rules]) also select
// the set of a unit: blue stands for current and green for previous.
//
// Operators change lines with the command bluegreen line. The first
// unit of a process on a set waits for one write to Nacos. Each further unit takes less than a
// microsecond and sends no request.
package line
