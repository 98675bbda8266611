package readme

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"time"

	"github.com/netresearch/go-cron"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/job"
	jobnacos "github.com/bluegreen-go/bluegreen/job/nacos"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Jobs is a process with a timed job.
func Jobs(app *bluegreen.App, settle func(context.Context, int, int) error) {
	// snippet: jobs
	app.OnNacos(func(cfg nacos.Config) error { // nacos is package sdk/nacos
		coordinator, err := jobnacos.Shared(app.Client(), cfg) // jobnacos is package job/nacos
		if err != nil {
			return err
		}
		_, err = job.New(app.Tracer(), "settlement", job.Cron("0 */5 * * * *"), 8,
			func(ctx context.Context, item job.Shard) error {
				return settle(ctx, item.Number, item.Total) // its calls stay on one colour
			},
			job.WithCoordinator(coordinator))
		return err
	})
	// end snippet
}

// OwnScheduler puts a gate before the jobs of another scheduler.
func OwnScheduler(client *sdk.Client, c *cron.Cron, report func(context.Context) error) error {
	// snippet: jobs gate
	gate := job.NewGate(tracing.New(client), "report")

	_, err := c.AddFunc("@hourly", gate.Func(report)) // robfig/cron and its forks
	// go-co-op/gocron: gocron.NewTask(gate.Func(report))
	// end snippet
	return err
}

// Locker has the method of gocron.Locker.
type Locker interface {
	Lock(ctx context.Context, key string) (Lock, error)
}

// Lock has the method of gocron.Lock.
type Lock interface {
	Unlock(ctx context.Context) error
}

// LockedJob returns a job that runs in the open process that gets a distributed lock.
func LockedJob(gate *job.Gate, locker Locker, errLockTaken error, report func(context.Context) error) func() {
	// snippet: jobs lock
	task := gate.Func(func(ctx context.Context) error {
		lock, err := locker.Lock(ctx, "report")
		if errors.Is(err, errLockTaken) { // your locker's error for a lock that another process holds
			return job.ErrSkipped
		}
		if err != nil {
			return err // the lock is unreachable
		}
		defer func() { _ = lock.Unlock(context.WithoutCancel(ctx)) }()
		return report(ctx)
	})
	// end snippet
	return task
}

// Executor has the handlers of an executor of xxl-job-executor-go.
type Executor interface {
	RunTask(http.ResponseWriter, *http.Request)
	KillTask(http.ResponseWriter, *http.Request)
	TaskLog(http.ResponseWriter, *http.Request)
	IdleBeat(http.ResponseWriter, *http.Request)
	Beat(http.ResponseWriter, *http.Request)
}

// ExecutorRoutes returns the routes of an executor that XXL-JOB skips while its gate is closed.
func ExecutorRoutes(gate *job.Gate, executor Executor) http.Handler {
	// snippet: jobs executor
	mux := http.NewServeMux() // serve it on the executor's port, in place of executor.Run
	mux.HandleFunc("/run", executor.RunTask)
	mux.HandleFunc("/kill", executor.KillTask)
	mux.HandleFunc("/log", executor.TaskLog)
	mux.HandleFunc("/idleBeat", executor.IdleBeat)
	mux.HandleFunc("/beat", func(w http.ResponseWriter, r *http.Request) {
		if err := gate.Open(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		executor.Beat(w, r)
	})
	// end snippet
	return mux
}

// ExecutorTask is a task of such an executor.
//
//nolint:forbidigo // only a panic fails a task of this library
func ExecutorTask(ctx context.Context, gate *job.Gate, report func(context.Context) string) string {
	// snippet: jobs executor task
	leave, err := gate.Enter()
	if err != nil {
		panic(err) // the executor reports each task that returns as a success
	}
	defer leave()
	return report(ctx)
	// end snippet
}

// SettleWithFencingToken is an item that its database protects.
func SettleWithFencingToken(ctx context.Context, item job.Shard, exec func(ctx context.Context, query string, args ...any) (rows int64, err error)) error {
	// snippet: jobs token
	rows, err := exec(ctx, `UPDATE settlement SET token = ?, done_until = ? WHERE part = ? AND token <= ?`,
		item.Token, item.Fire, item.Number, item.Token)
	if err == nil && rows == 0 {
		slog.WarnContext(ctx, "another process now owns this shard", "part", item.Number)
	}
	// end snippet
	return err
}

// JobOptions are for items that take long.
func JobOptions() []job.Option {
	return []job.Option{
		// snippet: jobs options
		job.WithTimeout(30 * time.Minute),     // a shard's context ends then
		job.WithDrainLimit(10 * time.Minute),  // and this long after its colour was drained
		job.WithFailover(),                    // restart the shards of a dead process
		job.WithMisfirePolicy(job.RunAll),     // policy for missed runs, see below
		job.WithParameters("north", "south"),  // item.Parameter of the shards 0 and 1
		job.WithStartingDeadline(time.Minute), // how late a run may still start
		// end snippet
	}
}
