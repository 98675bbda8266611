package job

import (
	"context"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
)

// Attributes of the metrics.
const (
	attrJob     = attribute.Key("bluegreen.job.name")
	attrOutcome = attribute.Key("bluegreen.job.outcome") // done, failed or refused
	attrState   = attribute.Key("bluegreen.job.state")   // a [State]
)

// RegisterMetrics registers observable instruments that read the jobs at each collection.
//
//	bluegreen.job.runs     {run}  job, outcome  runs; refused: starts that a closed gate prevented
//	bluegreen.job.late     {run}  job           runs with another cause than [Scheduled]
//	bluegreen.job.missed   {run}  job           runs that never started, see [MisfirePolicy]
//	bluegreen.job.stopped  {run}  job           runs that returned after their context had ended
//	bluegreen.job.active   {run}  job           active runs
//	bluegreen.job.status   {job}  job, state    1 for the current state
//
// Unregister the returned registration before the client is shut down.
func RegisterMetrics(meter metric.Meter, jobs ...*Job) (metric.Registration, error) {
	m := &instruments{jobs: jobs}
	if err := m.create(meter); err != nil {
		return nil, err
	}
	return meter.RegisterCallback(m.observe, m.runs, m.lateRuns, m.missedRuns, m.cancelledRuns, m.activeRuns, m.status)
}

type instruments struct {
	jobs []*Job

	runs, lateRuns, missedRuns, cancelledRuns metric.Int64ObservableCounter
	activeRuns                                metric.Int64ObservableUpDownCounter
	status                                    metric.Int64ObservableGauge
}

func (m *instruments) create(meter metric.Meter) (err error) {
	for _, c := range []struct {
		into        *metric.Int64ObservableCounter
		name, about string
	}{
		{&m.runs, "bluegreen.job.runs", "Shard runs, by outcome."},
		{&m.lateRuns, "bluegreen.job.late", "Shard runs started by a misfire, a failover or a manual trigger."},
		{&m.missedRuns, "bluegreen.job.missed", "Shard runs that were due but never started."},
		{&m.cancelledRuns, "bluegreen.job.stopped", "Runs that were cancelled."},
	} {
		if *c.into, err = meter.Int64ObservableCounter(c.name, metric.WithUnit("{run}"), metric.WithDescription(c.about)); err != nil {
			return err
		}
	}
	if m.activeRuns, err = meter.Int64ObservableUpDownCounter("bluegreen.job.active", metric.WithUnit("{run}"),
		metric.WithDescription("Shards that are running now.")); err != nil {
		return err
	}
	m.status, err = meter.Int64ObservableGauge("bluegreen.job.status", metric.WithUnit("{job}"),
		metric.WithDescription("The state of a job in this process."))
	return err
}

func (m *instruments) observe(_ context.Context, o metric.Observer) error {
	for _, j := range m.jobs {
		s := j.Status()
		name := attrJob.String(s.Job)
		for outcome, n := range map[string]int64{"done": s.Counts.Done, "failed": s.Counts.Failed, "refused": s.Refused} {
			o.ObserveInt64(m.runs, n, metric.WithAttributes(name, attrOutcome.String(outcome)))
		}
		job := metric.WithAttributes(name)
		o.ObserveInt64(m.lateRuns, s.Counts.Late, job)
		o.ObserveInt64(m.missedRuns, s.Counts.Missed, job)
		o.ObserveInt64(m.cancelledRuns, s.Counts.Stopped, job)
		o.ObserveInt64(m.activeRuns, s.Running, job)
		o.ObserveInt64(m.status, 1, metric.WithAttributes(name, attrState.String(string(s.State))))
	}
	return nil
}
