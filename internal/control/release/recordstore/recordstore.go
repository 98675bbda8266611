// Package recordstore reads and writes the record of a release. Each write is a compare-and-swap.
package recordstore

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/clock"
	"github.com/bluegreen-go/bluegreen/internal/control/release/lease"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Client is a runner's access to the store.
type Client struct {
	Store  *store.Store
	Author string
	Log    *slog.Logger
}

// Load reads a channel's release. It returns known, which may be nil, if the document has not changed.
func (c Client) Load(ctx context.Context, channel string, known *record.Record) (*record.Record, error) {
	text, err := c.Store.Load(ctx, catalog.Release+channel)
	switch {
	case err != nil:
		return nil, message.AboutRelease.NewError(channel, err)
	case text == "":
		return nil, message.AboutChannel.NewError(channel, record.ErrNoRelease)
	case known != nil && known.StoredText() == text:
		return known, nil
	}
	tree, err := c.Store.Documents().ParseRecord(text)
	if err != nil {
		return nil, message.AboutRelease.NewError(channel, err)
	}
	rec, err := record.Decode(channel, text, tree)
	if err == nil {
		err = c.ReadDeploymentStart(ctx, rec)
	}
	if err != nil {
		return nil, err
	}
	return rec, nil
}

// ReadDeploymentStart tells the record whether the deployment of the second colour may have begun.
func (c Client) ReadDeploymentStart(ctx context.Context, rec *record.Record) error {
	if !rec.IsDeployingSecond() || rec.ParsedPlan().Deploy.Manual {
		rec.SetEndedDeployment(0, false)
		return nil
	}
	list, err := lease.Load(ctx, c.Store, rec.Channel)
	if errors.Is(err, lease.ErrLost) {
		list = &lease.List{}
	} else if err != nil {
		return err
	}
	last := cmp.Or(list.Deployment, &lease.Claim{})
	rec.SetEndedDeployment(last.Fence, last.Ended)
	return nil
}

// Save writes the record. It returns an error if the stored document has changed since the record was read.
// If the store has [store.WithNeutral], the record keeps that option for later runners.
func (c Client) Save(ctx context.Context, rec *record.Record) error {
	if c.Store.AllowsNeutral() {
		rec.Facts.AllowsNeutral = true
	}
	text, err := rec.Render()
	if err == nil {
		err = c.Store.Replace(ctx, catalog.Release+rec.Channel, text, rec.StoredText())
	}
	if err != nil {
		return message.AboutRelease.NewError(rec.Channel, err)
	}
	rec.SetStoredText(text)
	return nil
}

// Apply stores a change under the name of the author. It changes rec only if it succeeds.
func (c Client) Apply(ctx context.Context, rec *record.Record, change record.Change) error {
	ch, err := c.Rules(ctx, rec.Channel)
	if err != nil {
		return err
	}
	change.By = c.Author
	changed, err := rec.After(change, ch, clock.Now())
	if err == nil {
		err = c.Save(ctx, changed)
	}
	if err == nil {
		*rec = *changed
	}
	return err
}

// CheckUpToDate returns an error if the release has changed since the record was read.
func (c Client) CheckUpToDate(ctx context.Context, rec *record.Record) error {
	now, err := c.Load(ctx, rec.Channel, rec)
	if err == nil && now.Revision != rec.Revision {
		err = textInRecordRevision.NewError(rec.Channel, now.Revision, record.ErrChanged)
	}
	return err
}

// Rules returns the rules of a channel.
func (c Client) Rules(ctx context.Context, channel string) (*sdk.Channel, error) {
	doc, err := c.Store.Document(ctx, channel)
	return doc.Channel, err
}

// ReadReports returns the rules of a channel and its readable reports. It returns nil if it cannot read the rules.
func (c Client) ReadReports(ctx context.Context, channel string) (*sdk.Channel, []sdk.Report) {
	ch, err := c.Rules(ctx, channel)
	if err != nil {
		return nil, nil
	}
	reports, _ := c.Store.ChannelReports(ctx, ch)
	return ch, reports
}

// Fenced returns the store with the record's fence and the limits of its plan. It publishes an operator's abort or rollback
// in the name of that operator, whichever process runs the release.
func (c Client) Fenced(rec *record.Record) *store.Store {
	w := rec.ParsedPlan().Waits
	opts := []store.Option{store.WithFence(rec.Revision), store.WithAuthor(cmp.Or(rec.TurnedBackBy(), c.Author)), store.WithNote(rec.Release()), store.WithChangingServices(rec.AddedOrRemovedServices()...)}
	opts = append(opts, store.WithCourse(rec.Course()))
	if rec.Facts.AllowsNeutral {
		opts = append(opts, store.WithNeutral(true))
	}
	if rec.ParsedPlan().Replicas != nil {
		opts = append(opts, store.WithReplicas(rec.ParsedPlan().Replicas))
	}
	for _, o := range []struct {
		d      time.Duration
		option func(time.Duration) store.Option
	}{
		{w.Timeout, store.WithTimeout}, {w.ClientTimeout, store.WithClientTimeout}, {w.Quiet, store.WithQuiet},
		{w.Linger, store.WithLinger}, {w.AbortLimit, store.WithAbortLimit},
	} {
		if o.d > 0 {
			opts = append(opts, o.option(o.d))
		}
	}
	return c.Store.With(opts...)
}
