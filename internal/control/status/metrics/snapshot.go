package metrics

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/report/reportread"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// snapshot is the result of one reading.
type snapshot struct {
	reports              []sdk.Report
	hasUnreadableReports bool // some reports could not be read
	channels             []channelState
}

// channelState is a channel with its release.
type channelState struct {
	name    string
	status  *store.Status   // nil: cannot be read
	release *record.Record  // nil: the channel never had one
	health  *verdict.Health // nil: the colours are not compared

	isUnattended bool // the release is not over, and no process runs it
}

// readSnapshot reads all channels, releases and reports once. A channel that cannot be read does not affect
// the others. monitors has the monitor of each channel from the last reading.
func readSnapshot(ctx context.Context, backend store.Backend, opts []store.Option, monitors map[string]*verdict.Monitor) (*snapshot, error) {
	s := store.New(&cachingBackend{Backend: backend, docs: map[string]string{}}, opts...)
	names, err := s.Channels(ctx)
	if err != nil {
		return nil, err
	}
	v := &snapshot{}
	reports, unreadable := s.Agents(reportread.WithSelection(ctx, func(string) bool { return true })) // shares the read of a panel
	v.reports, v.hasUnreadableReports = reports, unreadable != nil
	maps.DeleteFunc(monitors, func(name string, _ *verdict.Monitor) bool { return !slices.Contains(names, name) })
	runner := release.NewRunner(s)
	for _, name := range names {
		c := channelState{name: name}
		if st, err := s.Status(ctx, name); err == nil {
			c.status = st
		}
		rec, err := runner.Get(ctx, name)
		switch {
		case err == nil:
			hasRunner, err := runner.HasRunner(ctx, rec)
			c.release, c.isUnattended = rec, err == nil && !hasRunner
		case !errors.Is(err, record.ErrNoRelease):
			c.status = nil
		}
		if c.status != nil {
			if t, ok := c.release.Trial(c.status.Channel, reports, time.Now()); ok {
				monitors[name] = cmp.Or(monitors[name], &verdict.Monitor{})
				c.health = monitors[name].Judge(ctx, t, unreadable, s.Load)
			}
		}
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		v.channels = append(v.channels, c)
	}
	return v, nil
}

// cachingBackend is a backend that reads each document and the reports only once. It is not safe for
// concurrent use.
type cachingBackend struct {
	store.Backend
	docs           map[string]string
	hasReadReports bool
	reports        []sdk.Report
	reportsErr     error
}

// Load implements [store.Backend].
func (o *cachingBackend) Load(ctx context.Context, dataID string) (string, error) {
	if text, known := o.docs[dataID]; known {
		return text, nil
	}
	text, err := o.Backend.Load(ctx, dataID)
	if err == nil {
		o.docs[dataID] = text
	}
	return text, err
}

// Publish implements [store.Backend]. Reading a channel can publish, because the first reader of an
// invalid certificate revokes it.
func (o *cachingBackend) Publish(ctx context.Context, dataID, content, old string) error {
	delete(o.docs, dataID)
	return o.Backend.Publish(ctx, dataID, content, old)
}

// Agents implements [store.Backend].
func (o *cachingBackend) Agents(ctx context.Context) ([]sdk.Report, error) {
	if !o.hasReadReports {
		o.hasReadReports = true
		o.reports, o.reportsErr = o.Backend.Agents(ctx)
	}
	return o.reports, o.reportsErr
}
