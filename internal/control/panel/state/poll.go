package state

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/manual"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/message"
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
	o := p.reader.ReadShown(ctx, func(channel string) bool { return p.isSubjectRequested(SubjectChannel + channel) })
	if s.Problem, s.ReadAt = o.Problem, o.ReadAt; o.Problem != nil {
		s.Channels, s.InvalidDocuments = p.lastRead.Channels, p.lastRead.InvalidDocuments
		return s
	}
	isActive := slices.ContainsFunc(o.Channels, func(c *status.ChannelState) bool { return c.Doc != nil && c.Doc.IsActive() })
	p.externalLoads = recentExternalLoads(p.loads.latestResult(ctx, &p.sourceCalls, isActive), s.StartedAt)
	ctx, cancel := context.WithTimeout(ctx, RefreshTimeout) // for the histories
	defer cancel()
	rules := compileRules(o)
	for _, problem := range rules.Problems() {
		s.InvalidDocuments = append(s.InvalidDocuments, problem.Err)
	}
	for _, c := range o.Channels {
		if rules.Channel(c.Name) != nil {
			s.Channels = append(s.Channels, p.newChannel(ctx, c))
		}
	}
	maps.DeleteFunc(p.histories, func(name string, _ *channelHistory) bool { return s.Channel(name) == nil })
	p.lastRead = s
	return s
}

// compileRules returns the rules of an overview. Their problems name the channels that the panel cannot show.
func compileRules(o *status.Overview) *sdk.Rules {
	var channels []*sdk.Channel
	var problems []sdk.Problem
	for _, c := range o.Channels {
		if c.Doc == nil {
			problems = append(problems, sdk.Problem{Channel: c.Name, Err: c.Problem})
			continue
		}
		channels = append(channels, c.Doc)
	}
	return sdk.NewRules(sdk.FromSource, *o.Index, channels, problems...)
}

// newChannel adds the curves to the state of a channel. A channel that was not read keeps its last state.
func (p *Poller) newChannel(ctx context.Context, state *status.ChannelState) *Channel {
	doc, board, all := state.Doc, state.Board, state.Reports
	c := &Channel{Doc: doc, Release: state.Release, Board: board, ReadAt: state.ReadAt}
	if state.Problem != nil {
		if last := p.lastRead.Channel(state.Name); last != nil && last.Board == board && last.Doc == doc {
			*c = *last
		}
		c.Problem = message.OfError(state.Problem)
		return c
	}
	if board == nil {
		return c
	}
	c.Problem, c.HasNoRunner = board.Unattended, board.HasNoRunner
	if doc.IsActive() && (c.Release == nil || c.Release.State.Over()) {
		c.LastDeployedColor = manual.LastDeployedColor(ctx, p.store, doc)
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
