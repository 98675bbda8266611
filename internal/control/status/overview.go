package status

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/reporting"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/reportread"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	// answerTimeout is the time in which Nacos must answer the first request of a read.
	answerTimeout = 5 * time.Second
	// maxQuietReads is the number of quiet channels that [Reader.ReadShown] reads before they are maxQuietAge old.
	maxQuietReads = 32
	maxQuietAge   = 15 * time.Second
)

// Overview is the state of all channels. It is immutable.
type Overview struct {
	// Problem says why no channel was read. The other fields are then those of the last read that succeeded.
	Problem error
	// IsNacosDown means that Nacos has refused the read, or has answered nothing. A slow Nacos is not down.
	IsNacosDown bool
	ReadAt      time.Time // zero: no read has succeeded yet
	Index       *sdk.Index
	Channels    []*ChannelState // sorted by name
	Reports     []sdk.Report
	Unreadable  error // why some or all reports are missing
}

// ChannelState is a channel in an [Overview].
type ChannelState struct {
	Name string
	// Problem says why the channel was not read. The other fields then have its last state, as far as that is known.
	Problem error
	ReadAt  time.Time
	Doc     *sdk.Channel   // nil: the document is invalid, or was never read
	Release *record.Record // nil: the channel never had one
	Board   *Board         // nil: the processes were not read
	Reports []sdk.Report   // those that Board rests on
	// Bystanders are included in the counts of Board, but not in its blockers.
	Bystanders fleet.Bystanders
}

// isQuiet reports whether the channel was read, and had no release in progress.
func (c *ChannelState) isQuiet() bool {
	return c.Problem == nil && c.Doc != nil && !c.Doc.IsActive() && (c.Release == nil || c.Release.State.Over())
}

// Reader reads the state of all channels repeatedly, at a cost that is linear in the channels and processes. At its time
// limit, it returns what it has read. It must be used by one goroutine only.
type Reader struct {
	store    *store.Store
	limit    time.Duration
	watchers map[string]*Watcher
	last     *Overview
}

// NewReader returns a reader. limit bounds each read.
func NewReader(s *store.Store, limit time.Duration) *Reader {
	return &Reader{store: s.With(store.WithRetryTimeout(0)), limit: limit, watchers: map[string]*Watcher{}, last: &Overview{}}
}

// ReadAll returns an overview with the reports of all processes, and with a board for each channel.
func (r *Reader) ReadAll(ctx context.Context) *Overview { return r.read(ctx, nil) }

// ReadShown returns an overview with a board for each channel that is active or shown. Among many channels, the state of an
// idle one may be up to 15 s old, unless the index shows a change.
func (r *Reader) ReadShown(ctx context.Context, isShown func(channel string) bool) *Overview {
	return r.read(ctx, isShown)
}

// reading is one read of a [Reader].
type reading struct {
	*Overview

	live, snapshot *store.Store
	isShown        func(channel string) bool // nil: all channels need a board
	hasReports     func(channel string) bool
	reportIndex    *fleet.ReportIndex
}

func (r *Reader) read(ctx context.Context, isShown func(string) bool) *Overview {
	ctx, cancel := withLimit(ctx, r.limit)
	defer cancel()
	now := &reading{Overview: &Overview{ReadAt: time.Now()}, live: r.store, snapshot: r.store.Snapshot(), isShown: isShown}
	if isDown, err := now.readIndex(ctx); err != nil {
		kept := *r.last
		kept.Problem, kept.IsNacosDown = err, isDown
		return &kept
	}
	urgent, others := r.listChannels(now)
	// The reports leave a quarter of the time, so that the documents are read even if the reports are slow.
	reportsCtx, cancelReports := withLimit(ctx, r.limit*3/4)
	defer cancelReports()
	now.readReports(reportsCtx, urgent)
	due := slices.Concat(urgent, others)
	for _, c := range due {
		if r.watchers[c.Name] == nil {
			r.watchers[c.Name] = NewWatcher(r.store, c.Name)
		}
	}
	store.ForEachChannel(len(due), func(i int) { due[i].Problem = now.readChannel(ctx, due[i], r.watchers[due[i].Name]) })
	hasBoard := map[string]bool{}
	for _, c := range now.Channels {
		hasBoard[c.Name] = c.Board != nil
	}
	maps.DeleteFunc(r.watchers, func(name string, _ *Watcher) bool { return !hasBoard[name] })
	r.last = now.Overview
	return r.last
}

// withLimit returns a context whose end names the time limit, and does not blame Nacos.
func withLimit(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, limit, textNotReadInTime.NewError(limit))
}

func (now *reading) readIndex(ctx context.Context) (isNacosDown bool, err error) {
	answerCtx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	if _, err = now.snapshot.Load(answerCtx, catalog.Index); err != nil {
		return true, message.AboutIndex.NewError(err)
	}
	now.Index, err = now.snapshot.Index(ctx)
	return false, err
}

// listChannels gives the reading a copy of the last state of each channel, and returns those that it must read. The urgent
// ones have a release, or are shown.
func (r *Reader) listChannels(now *reading) (urgent, others []*ChannelState) {
	last, isOwner := map[string]*ChannelState{}, map[string]bool{}
	for _, c := range r.last.Channels {
		last[c.Name] = c
	}
	for _, name := range now.Index.Owners {
		isOwner[name] = true
	}
	var quiet []*ChannelState
	for _, name := range slices.Sorted(maps.Keys(now.Index.Channels)) {
		c := new(*cmp.Or(last[name], &ChannelState{Name: name}))
		now.Channels = append(now.Channels, c)
		switch {
		case isOwner[name], c.Doc != nil && c.Doc.IsActive(), now.isShown != nil && now.isShown(name):
			urgent = append(urgent, c)
		case now.isShown != nil && c.isQuiet() && c.Board == nil && c.Doc.Revision == now.Index.Channels[name] && now.ReadAt.Sub(c.ReadAt) < maxQuietAge:
			quiet = append(quiet, c)
		default:
			others = append(others, c)
		}
	}
	slices.SortStableFunc(quiet, func(a, b *ChannelState) int { return a.ReadAt.Compare(b.ReadAt) })
	return urgent, append(others, quiet[:min(len(quiet), maxQuietReads)]...)
}

// readReports reads the reports that the boards need.
func (now *reading) readReports(ctx context.Context, urgent []*ChannelState) {
	isWanted := func(string) bool { return true }
	now.hasReports = isWanted
	if now.isShown != nil {
		var names []string
		for _, c := range urgent {
			names = append(names, c.Name)
		}
		// The snapshot must read these documents after the reports, and then names their errors.
		docs, _ := now.live.ReadDocuments(ctx, names)
		docs = slices.DeleteFunc(docs, func(d store.Doc) bool { return d.Channel == nil })
		neighbors := map[string]int{}
		for _, d := range docs {
			maps.Copy(neighbors, reporting.ScopeOf(d.Channel).Neighbors)
		}
		isWanted = func(service string) bool {
			_, isNeighbor := neighbors[service]
			return isNeighbor || slices.ContainsFunc(docs, func(d store.Doc) bool { return d.Concerns(service) })
		}
		now.hasReports = func(channel string) bool {
			return slices.ContainsFunc(docs, func(d store.Doc) bool { return d.Name == channel })
		}
		if len(docs) == 0 {
			return
		}
	}
	now.Reports, now.Unreadable = now.snapshot.Agents(reportread.WithSelection(ctx, isWanted))
	now.reportIndex = fleet.IndexReports(now.Reports, now.Index.Revision)
}

// readChannel updates a channel. After an error, the channel keeps the parts that were not read.
func (now *reading) readChannel(ctx context.Context, c *ChannelState, w *Watcher) error {
	if _, err := now.snapshot.Load(ctx, sdk.ChannelDataID(c.Name)); err != nil {
		return message.AboutChannel.NewError(c.Name, err)
	}
	doc, err := now.snapshot.Document(ctx, c.Name)
	if err != nil {
		*c = ChannelState{Name: c.Name}
		return err
	}
	next := ChannelState{Name: c.Name, ReadAt: now.ReadAt, Doc: doc.Channel}
	next.Release, err = release.NewRunner(now.snapshot).Get(ctx, c.Name)
	if errors.Is(err, record.ErrNoRelease) {
		err = nil
	}
	if err == nil && (now.isShown == nil || doc.IsActive() || now.isShown(c.Name)) {
		err = now.readBoard(ctx, &next, w)
	}
	switch {
	case err == nil:
		*c = next
	case c.Doc == nil || c.Doc.Revision != doc.Revision: // the last board would show other rules
		*c = ChannelState{Name: c.Name, ReadAt: now.ReadAt, Doc: doc.Channel, Release: next.Release}
	}
	return err
}

func (now *reading) readBoard(ctx context.Context, c *ChannelState, w *Watcher) (err error) {
	source, unreadable := now.snapshot, now.Unreadable
	switch {
	case !now.hasReports(c.Name): // the channel has become active or shown during this read
		source = now.live
		c.Reports, unreadable = source.ChannelReports(ctx, c.Doc)
	case now.isShown == nil && c.isQuiet() && c.Doc.Revision <= now.Index.Channels[c.Name]:
		c.Reports, c.Bystanders = now.reportIndex.OfIdleChannel(c.Doc)
	default:
		c.Reports, unreadable = now.reportIndex.InScope(c.Doc), reportread.Filter(unreadable, reporting.ScopeOf(c.Doc).Includes)
	}
	w.store, w.runner = source, release.NewRunner(source)
	if c.Board, err = w.LookWith(ctx, c.Reports, unreadable); err != nil {
		return err
	}
	c.Doc, c.Release = c.Board.Channel, c.Board.Release
	c.Board.Others += c.Bystanders.Processes
	c.Board.Converged += c.Bystanders.Processes - c.Bystanders.Behind
	return nil
}
