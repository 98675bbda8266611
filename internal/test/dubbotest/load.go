package dubbotest

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"
)

// Usage contains the resources that a node has used since its start.
type Usage struct {
	Mallocs uint64        // number of heap objects allocated
	Bytes   uint64        // their total size
	CPU     time.Duration // user and system time of the process
}

// Sub returns the difference to an earlier Usage.
func (u Usage) Sub(before Usage) Usage {
	return Usage{Mallocs: u.Mallocs - before.Mallocs, Bytes: u.Bytes - before.Bytes, CPU: u.CPU - before.CPU}
}

// Load is the cost of a series of sequential calls.
type Load struct {
	Calls    int
	Usage    Usage         // by the calling process
	P50, P99 time.Duration // duration of a call in the caller
}

func measureUsage() (Usage, error) {
	var r syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &r); err != nil {
		return Usage{}, fmt.Errorf("getrusage: %w", err)
	}
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return Usage{Mallocs: m.Mallocs, Bytes: m.TotalAlloc, CPU: time.Duration(r.Utime.Nano() + r.Stime.Nano())}, nil
}

// executeMeasurement executes the commands that measure time and resources.
func (n *node) executeMeasurement(c command, a *answer) (err error) {
	switch c.Op {
	case "load":
		a.Load, err = n.measureLoad(c)
	case "follow":
		a.Elapsed, err = n.callUntilColor(c)
	case "held":
		a.Resources, err = measureResources()
	default:
		var u Usage
		u, err = measureUsage()
		a.Usage = &u
	}
	return err
}

// measureLoad makes the calls of c one after the other. It stops at the first error.
func (n *node) measureLoad(c command) (*Load, error) {
	ctx, done := n.startSharedRequest(context.Background(), c.IsOneRequest)
	defer done()
	took := make([]time.Duration, c.Count)
	before, err := measureUsage()
	if err != nil {
		return nil, err
	}
	for i := range took {
		start := time.Now()
		if _, err := n.call(ctx, c.Iface, c.Arg); err != nil {
			return nil, err
		}
		took[i] = time.Since(start)
	}
	after, err := measureUsage()
	if err != nil {
		return nil, err
	}
	slices.Sort(took)
	return &Load{Calls: c.Count, Usage: after.Sub(before), P50: took[len(took)/2], P99: took[len(took)*99/100]}, nil
}

// startSharedRequest starts a common request for all calls if wanted is set.
func (n *node) startSharedRequest(ctx context.Context, wanted bool) (context.Context, func()) {
	if !wanted || n.tracer == nil {
		return ctx, func() {}
	}
	ctx, trail := n.tracer.Start(ctx, nil)
	if !trail.Open(n.sdk.Activity()) {
		return ctx, func() {}
	}
	return ctx, trail.Close
}

// Limits of follow.
const (
	colorProbePause   = 10 * time.Millisecond
	colorProbeTimeout = time.Minute
)

// isUnsentCallError reports whether an error means that dubbo-go did not send the call, because it removed
// the instance between the selection and the call. A provider cannot prevent this for callers
// without the SDK.
func isUnsentCallError(text string) bool {
	return strings.Contains(text, "request Destroyed invoker") || strings.Contains(text, "No provider is available because can't connect server")
}

// callUntilColor makes calls until c.N consecutive calls were answered by the colour c.Arg. It returns the
// time since the first of these calls started.
func (n *node) callUntilColor(c command) (time.Duration, error) {
	deadline := time.Now().Add(colorProbeTimeout)
	since, streak, last := time.Time{}, 0, ""
	for streak < c.Count {
		start := time.Now()
		if start.After(deadline) {
			return 0, fmt.Errorf("did not get %d successful calls in a row to %s within %v; last error: %s", c.Count, c.Arg, colorProbeTimeout, last)
		}
		reply, err := n.call(context.Background(), c.Iface, "")
		if err != nil && n.cfg.WithoutSDK && isUnsentCallError(err.Error()) {
			last = err.Error() // it was not sent
			<-time.After(colorProbePause)
			continue
		}
		if err != nil {
			return 0, err
		}
		last = reply
		switch right := strings.Contains(reply, "/"+c.Arg+"/"); {
		case !right:
			streak = 0
		case streak == 0:
			since, streak = start, 1
		default:
			streak++
		}
		<-time.After(colorProbePause)
	}
	return time.Since(since), nil
}
