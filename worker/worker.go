// Package worker is for services: it lets the queues, pollers and tickers of any library take part in releases.
//
// Use [Add] if the processes compete for the work, as in a Kafka group or an outbox. Use [Refresh] if every process
// must do it. For work that exactly one process must do, use package job/cron.
//
// Items do not keep the colour of their producer, so each version must be able to handle those of the other. During
// a release, a process with a loop needs one more connection to Nacos.
package worker

import (
	"context"
	"fmt"
	"regexp"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// App is a process that takes part in blue-green releases. bluegreen.Start returns one.
type App interface {
	Tracer() *tracing.Tracer
	OnNacos(func(nacos.Config) error)
}

// Add calls loop in a goroutine whenever this process may take work, until the process stops. The name identifies
// the worker within its service. Add returns an error if an argument is invalid or the name is in use.
//
// loop connects, fetches items, and passes each one to [Worker.Do]. When ctx ends, it must stop fetching, acknowledge
// the finished items, leave its group and return. A drain waits for that. A panic or an earlier return counts as a
// failure, and loop is called again after a backoff. If loop is needed again and still runs 10 s after the end of its
// ctx, a second call runs next to it.
//
// When the process stops, ctx ends after the running jobs of the process, which may feed the loop. It ends earlier if
// the last items need the remaining time.
//
// A process in a lane runs no loop.
func Add(app App, name string, loop func(ctx context.Context, w *Worker) error) error {
	if err := checkArguments(name, loop != nil); err != nil {
		return err
	}
	return newRunner(app.Tracer(), name, loop, false).start(app)
}

// Refresh calls refresh in every process that may get requests: at once, and then an interval after the end of each
// call. After an error it retries within 10 s. It pauses while the colour is drained, and a colour that is opened gets
// its first request only after a call has succeeded. The way back to the old code waits at most 10 s for that.
// When the process stops, the calls end like the loop of [Add], so its last requests get the last result.
//
// Refresh does not wait for the first call, so load in main what the process needs to start. Its errors are those
// of [Add].
func Refresh(app App, name string, interval time.Duration, refresh func(context.Context) error) error {
	if err := checkArguments(name, refresh != nil); err != nil {
		return err
	}
	if interval <= 0 {
		return fmt.Errorf("worker %q: the interval is %v; it must be above 0", name, interval)
	}
	return newRunner(app.Tracer(), name, func(ctx context.Context, w *Worker) error {
		retries := restartBackoff.Start()
		for delay := time.Duration(0); pause.For(ctx, delay); {
			if err := w.Do(ctx, refresh); err != nil {
				delay = min(interval, retries.Next())
				w.runner.log.Error("bluegreen: a refresh failed", "error", err, "retry", delay)
			} else {
				delay = interval
				retries.Reset()
			}
		}
		return nil
	}, true).start(app)
}

// namePattern leaves room for the rest of an operation's name in a report.
var namePattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]{0,47}$`)

func checkArguments(name string, hasFunction bool) error {
	if !namePattern.MatchString(name) {
		return fmt.Errorf("worker %q: invalid name; use 1 to 48 letters, digits, - and _, and begin with a letter or a digit", name)
	}
	if !hasFunction {
		return fmt.Errorf("worker %q: the function is nil", name)
	}
	return nil
}
