// Package cron is for services: it runs timed jobs of a service that has several processes. At each
// trigger time, one of the processes runs the job. Processes of a drained colour do not run it.
//
//	err := cron.Add(app, "reprice", "*/10 * * * *", reprice)
//
// [AddShards] divides a job into shards, which the processes share. At each trigger time, each shard runs once:
//
//	err := cron.AddShards(app, "settle", "* * * * *", 4, settle)
//
// Package job has the options of both functions.
package cron

import (
	"context"
	"fmt"
	"sync"
	"time"

	"go.opentelemetry.io/otel/metric"

	"github.com/bluegreen-go/bluegreen/internal/process/meters"
	"github.com/bluegreen-go/bluegreen/job"
	jobnacos "github.com/bluegreen-go/bluegreen/job/nacos"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// App is a process that takes part in blue-green releases. bluegreen.Start returns one.
type App interface {
	Tracer() *tracing.Tracer
	OnNacos(func(nacos.Config) error)
}

// Add runs a job at the times of a schedule until the process stops. At each trigger time, one
// process of the service runs it; [AddShards] divides a job among the processes. [job.Cron] describes
// the syntax of the schedule. The name identifies the job within its service. run gets the trigger
// time; the calls and messages that it sends belong to the request in its context.
//
// Add returns an error if an argument is invalid, or if AddShards has used the name. A second Add with
// the same name logs a warning. The processes coordinate the job through Nacos, so the first run waits
// until the address of Nacos is known. A local App runs the job itself, see bluegreen.WithLocal. Add may
// be called concurrently.
func Add(app App, name, schedule string, run func(ctx context.Context, fire time.Time) error, opts ...job.Option) error {
	d := definition{name: name, schedule: job.Cron(schedule), shards: 1, opts: opts, toleratesDuplicate: true}
	if run != nil {
		d.run = func(ctx context.Context, shard job.Shard) error { return run(ctx, shard.Fire) }
	}
	return add(app, d)
}

// AddShards runs a job with several shards at the times of a schedule until the process stops:
//
//	err := cron.AddShards(app, "settle", "* * * * *", 4, settle)
//
// The processes of the service divide the shards among them. At each trigger time, run is called once
// for each shard, in the process that owns the shard. The calls may be concurrent. run selects its part
// of the work by [job.Shard].Number, which counts from 0. In all other respects, AddShards is like [Add].
//
// AddShards returns an error if shards is not between 1 and [job.MaxItems], if another argument is
// invalid, or if Add or AddShards has used the name in this process.
func AddShards(app App, name, schedule string, shards int, run job.Func, opts ...job.Option) error {
	return add(app, definition{name: name, schedule: job.Cron(schedule), shards: shards, run: run, opts: opts})
}

// definition contains the arguments of a job.
type definition struct {
	name     string
	schedule job.Schedule
	shards   int
	run      job.Func
	opts     []job.Option
	// toleratesDuplicate is set by Add, so that a program that calls it twice with one name still starts.
	toleratesDuplicate bool
}

// add checks a job at once, and creates it with the coordinator of the process when Nacos is known.
func add(app App, d definition) error {
	if err := job.Check(d.name, d.schedule, d.shards, d.run, d.opts...); err != nil {
		return err
	}
	client := app.Tracer().Client()
	if err := reserveName(client, d); err != nil {
		return err
	}
	switch m := client.Process().Mode; {
	case m.IsLocal:
		return start(app, d, &processOf(client).localCoordinator)
	case m.HasOwnSource:
		client.Logger().Warn("bluegreen: a job does not run, because an App with WithSource has no Nacos; add bluegreen.WithLocal", "job", d.name)
	}
	app.OnNacos(func(cfg nacos.Config) error {
		shared, err := jobnacos.Shared(client, cfg)
		if err != nil {
			return err
		}
		return start(app, d, shared)
	})
	return nil
}

// start creates a job, which runs until the process stops.
func start(app App, d definition, coordinator job.Coordinator) error {
	j, err := job.New(app.Tracer(), d.name, d.schedule, d.shards, d.run, append([]job.Option{job.WithCoordinator(coordinator)}, d.opts...)...)
	if err != nil {
		return err
	}
	meters.Of(app.Tracer().Client().Process()).Add(func(m metric.Meter) (metric.Registration, error) { return job.RegisterMetrics(m, j) })
	return nil
}

// process has what all jobs of a process share.
type process struct {
	definitions      sync.Map   // name → definition
	localCoordinator job.Memory // for an App without any server
}

func processOf(client *sdk.Client) *process {
	return client.Process().Cron.Get(func() *process { return new(process) })
}

// reserveName records the name of a job in its process. Two jobs with one name would compete for the
// same claims, so that each run calls only one of their functions.
func reserveName(client *sdk.Client, d definition) error {
	first, isTaken := processOf(client).definitions.LoadOrStore(d.name, d)
	if !isTaken {
		return nil
	}
	if d.toleratesDuplicate && first.(definition).toleratesDuplicate {
		client.Logger().Warn("bluegreen: two jobs of this process have the same name, so one of them may not run; give each job its own name", "job", d.name)
		return nil
	}
	return fmt.Errorf("job %s: this process already has a job with that name; give each job its own name", d.name)
}
