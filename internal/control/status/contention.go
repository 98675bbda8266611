package status

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/queue"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Contention says who uses the services of a channel, and who waits for them.
type Contention struct {
	Holders []Holder    `json:"holders,omitempty"`
	Waiting []queue.Job `json:"waiting,omitempty"`
}

// Holder is an unfinished release that holds a channel or some of its services.
type Holder struct {
	Channel string `json:"channel"`
	// Release is "" for a release by hand, and for claims that no release uses.
	Release string        `json:"release,omitempty"`
	By      string        `json:"by,omitempty"`
	Status  record.Status `json:"status,omitempty"`

	Rules    *sdk.Channel       `json:"-"`
	Record   *record.Record     `json:"-"` // nil if Release is ""
	Timeline *timeline.Timeline `json:"-"` // nil if Release is ""
	// Unattended is nil if a process may run the release.
	Unattended *release.UnattendedError `json:"-"`
}

// IsStalled reports whether the release ends only after an operator has acted, or after its time window has opened.
func (h *Holder) IsStalled() bool {
	return h.Record == nil || h.Unattended != nil || h.Timeline.Next.Command != "" || !h.Record.MayBegin(time.Now())
}

// ReadHolders returns the releases that hold a channel, its services or further services. That of the channel comes first.
// It reads no reports, and leaves out what it cannot read.
func ReadHolders(ctx context.Context, s *store.Store, channel string, further ...string) (holders []Holder) {
	own, isHeld := ReadHolder(ctx, s, channel)
	if isHeld {
		holders = append(holders, own)
	}
	ix, err := s.Index(ctx)
	if err != nil || own.Rules == nil {
		return holders
	}
	for _, owner := range store.OtherOwners(ix, channel, slices.Concat(own.Rules.Services, further)) {
		if h, _ := ReadHolder(ctx, s, owner); h.Rules != nil {
			holders = append(holders, h)
		}
	}
	return holders
}

// ReadHolder returns the unfinished release of a channel. Without one, the result has only the rules.
func ReadHolder(ctx context.Context, s *store.Store, channel string) (h Holder, isHeld bool) {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return h, false
	}
	h = Holder{Channel: channel, Rules: doc.Channel}
	releases := release.NewRunner(s)
	rec, err := releases.Get(ctx, channel)
	if err != nil || rec.State.Over() {
		if doc.IsActive() {
			h.By = doc.Publish.By
		}
		return h, doc.IsActive()
	}
	h.Release, h.By, h.Status, h.Record = rec.Release(), rec.Summary().By, rec.State.Status, rec
	h.Unattended, _ = errors.AsType[*release.UnattendedError](releases.Attended(ctx, rec))
	h.Timeline = timeline.Of(rec, timeline.Input{Now: time.Now(), IsUnattended: h.Unattended != nil})
	return h, true
}

// AddForecasts gives each holder the timeline of its [Board], which has the time left. That reads the reports.
func AddForecasts(ctx context.Context, s *store.Store, holders []Holder) {
	for i := range holders {
		h := &holders[i]
		if h.Record == nil {
			continue
		}
		if b, err := NewWatcher(s, h.Channel).Look(ctx); err == nil && b.Timeline != nil && b.Release.Release() == h.Release {
			h.Timeline = b.Timeline
		}
	}
}

// ReadContention returns the releases of other channels that hold the services of a channel, and [ReadWaiting]. It
// returns nil if there are neither.
func ReadContention(ctx context.Context, s *store.Store, channel string) *Contention {
	holders := slices.DeleteFunc(ReadHolders(ctx, s, channel), func(h Holder) bool { return h.Channel == channel })
	AddForecasts(ctx, s, holders)
	waiting := ReadWaiting(ctx, s, channel)
	if len(holders)+len(waiting) == 0 {
		return nil
	}
	return &Contention{holders, waiting}
}

// ReadWaiting returns the jobs that wait for a channel or its services, in their order. It leaves out what it cannot read.
func ReadWaiting(ctx context.Context, s *store.Store, channel string) []queue.Job {
	jobs, _ := queue.List(ctx, s)
	if len(jobs) == 0 {
		return nil
	}
	members, own := queue.Members{}, queue.Job{Channel: channel}
	members.Add(ctx, s, append([]queue.Job{own}, jobs...)...)
	overlaps := members.Overlaps(&own)
	return slices.DeleteFunc(jobs, func(j queue.Job) bool { return !overlaps(&j) })
}
