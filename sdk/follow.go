package sdk

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
)

const (
	firstRetryDelay    = 200 * time.Millisecond // first pause after a failed load
	maxRetryDelay      = 5 * time.Second
	maxConcurrentLoads = 8 // documents that are loaded at the same time
)

// run is the only goroutine that checks documents and publishes snapshots.
func (c *Client) run(ctx context.Context) {
	defer time.AfterFunc(c.cfg.startTimeout, c.follower.Wake).Stop()
	c.state.resumeReleases(c.lastGoodFileIfSameSource())
	c.follower.Run(ctx)
}

// finishReadRound publishes the documents of a round of the follower, and checks the parts.
func (c *Client) finishReadRound(readErr error) {
	if c.state.isIndexRead {
		c.publishIfComplete(readErr == nil)
	}
	if c.Rules().Origin() == NotLoaded && c.timeSinceSourceOpened() >= c.cfg.startTimeout {
		c.useFallbackRules()
	}
	c.reportLostDocuments()
	if c.Rules().Origin() == FromSource && c.process.SavedDocuments.ClearDirty() {
		c.writeLastGood()
	}
	c.checkConvergence()
}

// applyPushes applies the pushed documents. Pushes can arrive late and out of order, so a rejected
// push only means that the document must be read again. applyPushes returns true if the index must
// be read again.
func (c *Client) applyPushes(inbox map[string][]string) (readIndex bool) {
	for _, text := range inbox[catalog.Index] {
		c.state.setIndex(text)
		readIndex = c.state.index.problem != nil
	}
	c.state.applyLists(inbox)
	for _, dataID := range slices.Sorted(maps.Keys(inbox)) {
		name, ok := strings.CutPrefix(dataID, catalog.Channel)
		for _, text := range inbox[dataID] {
			if ok && c.state.isKnownChannel(name) {
				c.state.setChannel(name, text)
			}
		}
		if h := c.state.channels[name]; h != nil && h.problem != nil {
			c.mu.Lock()
			c.channelsToRefresh[name] = true
			c.mu.Unlock()
		}
	}
	return readIndex
}

// readOutdatedDocuments loads all outdated documents. On a poll it reads the index first.
func (c *Client) readOutdatedDocuments(ctx context.Context, poll bool) (err error) {
	if poll {
		err = c.pollIndex(ctx)
	}
	err = cmp.Or(err, c.loadOutdatedChannels(ctx, poll))
	c.readLists(ctx, poll)
	if ctx.Err() != nil {
		return err // a shutdown is not an outage
	}
	c.recordSourceResult(err)
	if err != nil {
		c.stats.loadErrors.Add(1)
	}
	return err
}

// pollIndex watches and reads the index.
func (c *Client) pollIndex(ctx context.Context) error {
	c.follower.Watch(catalog.Index)
	text, err := c.loadDocument(ctx, catalog.Index)
	if err == nil {
		c.state.setIndex(text)
	}
	return err
}

// loadDocument reads a document. Until the process has its first rules, loadDocument waits no longer than the
// start timeout: a source that hangs must not delay the use of the last good rules.
func (c *Client) loadDocument(ctx context.Context, dataID string) (string, error) {
	if c.Rules().Origin() == NotLoaded {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.cfg.startTimeout-c.timeSinceSourceOpened())
		defer cancel()
	}
	return c.follower.Load(ctx, dataID)
}

// loadOutdatedChannels watches all channels that the index names. It loads each channel whose revision is
// older than in the index or in a call of Refresh. It returns the first error.
func (c *Client) loadOutdatedChannels(ctx context.Context, poll bool) error {
	for name := range c.state.index.lastValid.Channels {
		c.follower.Watch(c.state.dataIDOf(name))
	}
	names := c.state.outdatedChannels(poll)
	c.mu.Lock()
	for name := range c.channelsToRefresh {
		if !slices.Contains(names, name) && channelNamePattern.MatchString(name) {
			names = append(names, name)
		}
	}
	c.channelsToRefresh = map[string]bool{}
	c.mu.Unlock()
	return c.loadChannels(ctx, names)
}

func (c *Client) loadChannels(ctx context.Context, names []string) error {
	texts, errs := make([]string, len(names)), make([]error, len(names))
	var loads errgroup.Group
	loads.SetLimit(maxConcurrentLoads)
	for i, name := range names {
		loads.Go(func() error {
			texts[i], errs[i] = c.loadDocument(ctx, ChannelDataID(name))
			return nil
		})
	}
	_ = loads.Wait() // each channel has its own error
	for i, name := range names {
		if errs[i] != nil {
			c.mu.Lock()
			c.channelsToRefresh[name] = true
			c.mu.Unlock()
			continue
		}
		if texts[i] == "" && !c.state.isKnownChannel(name) {
			continue // Refresh was called for a channel that does not exist
		}
		c.state.setLoadedChannel(name, texts[i])
	}
	return cmp.Or(errs...)
}

// publishIfComplete publishes the documents read so far. A process that has no rules yet publishes a pushed
// index only after it has read all channels of that index, because a missing channel would count
// as idle.
func (c *Client) publishIfComplete(all bool) {
	switch origin := c.Rules().Origin(); {
	case all || origin == FromSource || origin == FromFile:
		c.publishSnapshot()
	case origin == Assumed:
		c.installSnapshot(c.state.buildSnapshot(Assumed))
	}
}

// publishSnapshot builds a new snapshot if anything has changed, and notifies subscribers.
func (c *Client) publishSnapshot() {
	if c.publishedVersion == c.state.version && c.Rules().Origin() == FromSource {
		return
	}
	c.publishedVersion = c.state.version
	c.installSnapshot(c.state.buildSnapshot(FromSource))
	c.follower.Retain(c.state.followsDocument)
}

// installSnapshot publishes a snapshot unless it equals the current one.
func (c *Client) installSnapshot(r *Rules) {
	before := c.Rules()
	if isSameSnapshot(before, r) {
		return
	}
	c.stats.snapshotsApplied.Add(1) // before the snapshot becomes visible
	c.activity.updateStrayRevisions(before, r)
	c.workDeadline.update(r.ActiveChannel(c.id.Service), c.id.Color)
	c.updateDraining(r) // first, so that the first requests of a colour that returns do not end at once
	c.rules.Store(r)
	next := make(chan struct{})
	close(*c.rulesChanged.Swap(&next))
	if before.Origin() == NotLoaded && r.Origin() != NotLoaded {
		close(c.rulesLoaded)
	}
	c.logChange(before, r)
	if r.Origin() == FromSource {
		c.writeLastGood()
	}
	c.notifySubscribers(r)
	c.reportSignal.Notify()
}

func isSameSnapshot(a, b *Rules) bool {
	if a.origin != b.origin || len(a.channels) != len(b.channels) || len(a.problems) != len(b.problems) || a.index.Revision != b.index.Revision || !maps.Equal(a.lists, b.lists) {
		return false
	}
	for i := range a.channels {
		if a.channels[i] != b.channels[i] {
			return false
		}
	}
	for i := range a.problems {
		if a.problems[i].String() != b.problems[i].String() {
			return false
		}
	}
	return true
}

func (c *Client) logChange(before, now *Rules) {
	for _, ch := range now.channels {
		if before.Channel(ch.Name) != ch {
			c.cfg.logger.Info("bluegreen: rules", "channel", ch.Name, "revision", ch.Revision, "state", ch.State,
				"share", fmt.Sprintf("%d:%d", ch.Share.Blue, ch.Share.Green),
				"stage", ch.Stage.Blue.String()+":"+ch.Stage.Green.String(), "origin", now.origin)
		}
	}
	if why := now.LaneProblem(c.id); why != "" && why != before.LaneProblem(c.id) {
		c.cfg.logger.Warn("bluegreen: this process is in a lane, but receives no requests from that lane", "lane", c.id.Lane, "reason", why)
	}
	old := map[string]bool{}
	for _, p := range before.problems {
		old[p.String()] = true
	}
	for _, p := range now.problems {
		if !old[p.String()] {
			c.stats.documentsRefused.Add(1)
			c.cfg.logger.Warn("bluegreen: a rule document was refused", "problem", p.String(), "lastGood", c.cfg.lastGoodPath)
		}
	}
}

// useFallbackRules falls back to the last-good file when the start timeout has passed.
func (c *Client) useFallbackRules() {
	if f := c.state.fallback; f != nil {
		if err := c.state.addLastGoodDocuments(f); err == nil {
			c.cfg.logger.Warn("bluegreen: the rule source is unreachable; using the last good rules",
				"file", c.cfg.lastGoodPath, "error", c.Links().Source.Err)
			c.installSnapshot(c.state.buildSnapshot(FromFile))
			return
		}
	}
	c.cfg.logger.Error("bluegreen: the rule source is unreachable and there are no last good rules; assuming that all channels are idle",
		"error", c.Links().Source.Err)
	c.installSnapshot(c.state.buildSnapshot(Assumed))
}
