package state

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/reporting"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/manual"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/reportread"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Poll reads the data for all open pages once. It must not run at the same time as a round of
// [Poller.Run].
func (p *Poller) Poll(ctx context.Context) *Snapshot {
	s := &Snapshot{StartedAt: time.Now()}
	defer func() { s.EndedAt = time.Now() }()
	s.Messages = p.messages.latestResult(ctx, &p.sourceCalls, p.isSubjectRequested(SubjectMessages))
	s.Jobs = p.jobs.latestResult(ctx, &p.sourceCalls, p.isSubjectRequested(SubjectJobs))
	s.Traffic = p.traffic.latestResult(ctx, &p.sourceCalls, p.isSubjectRequested(SubjectTraffic))
	p.backlogs = p.backlogs.withBrokerResult(s.Messages)
	background := ctx // calls of the sources outlast the round
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	rules, err := p.store.Rules(ctx)
	if err != nil {
		s.Problem = err
		return s
	}
	isActive := slices.ContainsFunc(rules.Channels(), (*sdk.Channel).IsActive)
	p.externalLoads = recentExternalLoads(p.loads.latestResult(background, &p.sourceCalls, isActive), s.StartedAt)
	for _, problem := range rules.Problems() {
		s.InvalidDocuments = append(s.InvalidDocuments, problem.Err)
	}
	shown := slices.DeleteFunc(slices.Clone(rules.Channels()), func(ch *sdk.Channel) bool { return !ch.IsActive() && !p.isSubjectRequested(SubjectChannel+ch.Name) })
	reports := sync.OnceValues(func() ([]sdk.Report, error) {
		return p.store.Agents(reportread.WithSelection(ctx, func(service string) bool {
			return slices.ContainsFunc(shown, func(ch *sdk.Channel) bool { return ch.Concerns(service) })
		}))
	})
	seen := map[string]bool{}
	for _, doc := range rules.Channels() {
		seen[doc.Name] = true
		s.Channels = append(s.Channels, p.readChannel(ctx, doc, slices.Contains(shown, doc), reports))
	}
	slices.SortFunc(s.Channels, func(a, b *Channel) int { return cmp.Compare(a.Doc.Name, b.Doc.Name) })
	maps.DeleteFunc(p.watchers, func(name string, _ *status.Watcher) bool { return !seen[name] })
	maps.DeleteFunc(p.histories, func(name string, _ *channelHistory) bool { return !seen[name] })
	return s
}

// readChannel reads a channel. It reads the processes only during a release or for an open page.
func (p *Poller) readChannel(ctx context.Context, doc *sdk.Channel, isShown bool, reports func() ([]sdk.Report, error)) *Channel {
	c := &Channel{Doc: doc}
	if !isShown {
		delete(p.watchers, doc.Name)
		rec, err := release.NewRunner(p.store).Get(ctx, doc.Name)
		if err != nil && !errors.Is(err, record.ErrNoRelease) {
			c.Problem = message.OfError(err)
		}
		c.Release = rec
		return c
	}
	w := p.watchers[doc.Name]
	if w == nil {
		w = status.NewWatcher(p.store, doc.Name)
		p.watchers[doc.Name] = w
	}
	all, unreadable := reporting.ScopeOf(doc).Select(reports())
	board, err := w.LookWith(ctx, all, unreadable)
	if err != nil {
		c.Problem = message.OfError(err)
		return c
	}
	c.Doc, c.Board, c.Release, c.Problem = board.Channel, board, board.Release, board.Unattended
	c.HasNoRunner = p.hasNoRunner(ctx, c.Release)
	if c.Doc.IsActive() && (c.Release == nil || c.Release.State.Over()) {
		c.LastDeployedColor = manual.LastDeployedColor(ctx, p.store, c.Doc)
	}
	m := p.histories[doc.Name]
	if m == nil {
		m = &channelHistory{}
		p.histories[doc.Name] = m
		if entries, err := p.store.History(ctx, doc.Name); err == nil {
			m.restorePublishedShares(board.Channel, entries)
		}
	}
	m.recordShare(time.Now(), board)
	m.loads.Record(time.Now(), board.Channel, all, p.backlogs, p.externalLoads)
	c.Shares, c.Loads, c.Backlogs = m.shareSamples(), slices.Clip(m.loads.Samples), p.backlogs
	c.LoadSource, c.Calls = m.loads.source, m.loads.calls
	c.GateAnswers = EvaluateGates(board.Release, board.Channel, all)
	return c
}

// hasNoRunner reports whether a release is not over and no process is known to run it.
func (p *Poller) hasNoRunner(ctx context.Context, rec *record.Record) bool {
	if rec == nil || rec.State.Over() {
		return false
	}
	attended, err := release.NewRunner(p.store).HasRunner(ctx, rec)
	return err == nil && !attended
}
