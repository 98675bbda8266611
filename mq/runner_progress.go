package mq

import (
	"context"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/report/progress"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// watchProgress compares the positions of the members with the ends of their queues, until the runner stops. It also
// runs between releases, less often, so that a baseline shows the queues that were stalled before.
func (r *Runner) watchProgress(meter *progress.Meter) {
	defer meter.SetBacklogs(r.group, nil)
	var w progressWatch
	for pause.For(r.ctx, progress.ReadInterval) {
		isInRelease := processActiveChannel(r.client.Rules(), r.localCaller()) != nil
		if isInRelease && !w.hasFailed || time.Since(w.readAt) >= r.cfg.watchInterval {
			w = r.readProgress(meter, w)
		}
	}
}

// progressWatch is the state after one read of the offsets.
type progressWatch struct {
	readAt    time.Time
	hasFailed bool
	backlogs  map[Subscription]*progress.Backlog
}

// readProgress reads the offsets and reports their figures. If a broker does not answer, the progress of a group is
// unknown; [Runner.readGroup] logs that.
func (r *Runner) readProgress(meter *progress.Meter, last progressWatch) progressWatch {
	ctx, cancel := context.WithTimeout(r.ctx, memberQueryTimeout)
	defer cancel()
	next := progressWatch{readAt: time.Now(), backlogs: map[Subscription]*progress.Backlog{}}
	ends := progress.Ends{}
	var figures []progress.Topic
	for _, p := range r.copyGroups() {
		source, hasOffsets := r.member(p).(progress.Source)
		if !hasOffsets || p.lane != "" || r.isDrainedBroadcast() {
			continue
		}
		byTopic, err := ends.Read(ctx, source)
		next.hasFailed = next.hasFailed || err != nil
		for topic, offsets := range byTopic {
			sub := Subscription{p.name, topic}
			backlog := last.backlogs[sub]
			if backlog == nil {
				backlog = new(progress.Backlog)
			}
			next.backlogs[sub] = backlog
			t := backlog.Add(next.readAt, offsets)
			t.Name = outcome.MessageOperation(r.group, topic, false)
			figures = append(figures, t)
		}
	}
	meter.SetBacklogs(r.group, figures)
	return next
}
