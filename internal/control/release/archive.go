package release

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/rules/unknown"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// maxKeptReleases is the number of releases that a channel keeps, including the last one.
const maxKeptReleases = 50

// archiveList is the document that lists the earlier releases, oldest first.
type archiveList struct {
	APIVersion string         `yaml:"apiVersion"`
	Channel    string         `yaml:"channel"`
	Releases   []archiveEntry `yaml:"releases"`

	unknown unknown.Fields
}

type archiveEntry struct {
	record.Summary `yaml:",inline"`

	WhyCodes message.Coded `yaml:"whyText,omitempty"`
	Slot     int           `yaml:"slot"`           // the number of the document with the record
	Code     string        `yaml:"code,omitempty"` // see [codeName]
	// Conviction is the reason for which a gate has aborted that code; "" if none has.
	Conviction string `yaml:"conviction,omitempty"`

	last *record.Record // nil unless the entry stands for the last release, which is not in the archive
}

// withRelease returns the list with a release as its newest and only entry. The release keeps its slot if it is the newest
// one already, and otherwise takes the next one.
func (l archiveList) withRelease(s record.Summary) archiveList {
	const slots = maxKeptReleases - 1
	slot := 0
	if n := len(l.Releases); n > 0 {
		slot = l.Releases[n-1].Slot
		if !l.Releases[n-1].IsSameRelease(s) {
			slot = (slot + 1) % slots
		}
	}
	isOutdated := func(e archiveEntry) bool { return e.Slot == slot || e.IsSameRelease(s) }
	l.Releases = append(slices.DeleteFunc(slices.Clone(l.Releases), isOutdated), archiveEntry{Summary: s, WhyCodes: s.Why.Whole().CodesOnly(), Slot: slot})
	return l
}

// render returns the text of the document. It drops the details of the oldest releases until the text fits the size
// limit, because a full list would stop the next release. The records still have those details.
func (l archiveList) render() (string, error) {
	for oldest := 0; ; oldest++ {
		text, err := sdk.Render(l.unknown.AddTo(l))
		if isLarge := len(text) > documents.MaxStoredBytes || errors.Is(err, sdk.ErrTooLarge); !isLarge || oldest == len(l.Releases) {
			return text, err
		}
		l.Releases[oldest].Details = record.Details{}
	}
}

func archiveSlotDataID(channel string, slot int) string {
	return catalog.Archive + channel + ":" + strconv.Itoa(slot)
}

func parseArchiveList(channel, text string) (archiveList, error) {
	l := archiveList{APIVersion: sdk.APIVersion, Channel: channel}
	var err error
	if l.unknown, err = unknown.Unmarshal(text, &l); err != nil {
		return l, message.AboutDocument.NewError(catalog.Archive+channel, err)
	}
	for i := range l.Releases {
		e := &l.Releases[i]
		if e.Channel = channel; !e.WhyCodes.IsZero() {
			e.Why = e.WhyCodes.Abridge(e.Why.String())
		}
	}
	l.hideStoredSecrets()
	return l, nil
}

// archiveRelease stores the last release of a channel before the next one takes its document. It may be
// called again for the same release.
func (r *Runner) archiveRelease(ctx context.Context, last, next *record.Record) error {
	kept := *last
	if !kept.State.Over() {
		kept.Log = append(slices.Clip(kept.Log), record.Change{
			Revision: next.Revision, At: next.Since, By: r.author, Input: record.Replace, Why: message.Text("replaced by release " + next.Release()), Step: kept.Step().String(), Status: kept.State.Status,
		})
	}
	return r.addToArchive(ctx, &kept)
}

// Archive adds the text of a record from a backup to the earlier releases of a channel. It ignores a
// release that was not over, or that is older than one in the archive.
func (r *Runner) Archive(ctx context.Context, channel, text string) error {
	rec, err := record.Parse(channel, text)
	if err != nil || !rec.State.Over() {
		return err
	}
	_, earlier, err := r.loadReleases(ctx, channel)
	if err != nil || len(earlier) > 0 && !earlier[0].Began.Before(rec.StartTime()) {
		return err
	}
	return r.addToArchive(ctx, rec)
}

func (r *Runner) addToArchive(ctx context.Context, last *record.Record) error {
	rendered, err := last.Render()
	if err == nil {
		err = r.store.Edit(ctx, catalog.Archive+last.Channel, func(text string) (string, error) {
			list, err := parseArchiveList(last.Channel, text)
			if err != nil {
				return "", err
			}
			list = list.withRelease(last.Summary())
			entry := &list.Releases[len(list.Releases)-1]
			entry.Code = codeName(last.ParsedPlan())
			entry.Conviction = last.Conviction()
			if err := r.store.Edit(ctx, archiveSlotDataID(last.Channel, entry.Slot), func(string) (string, error) { return rendered, nil }); err != nil {
				return "", err
			}
			return list.render()
		})
	}
	if err != nil {
		return textCannotArchive.NewError(last.Channel, last.Release(), err)
	}
	return nil
}

// loadReleases returns the last release of a channel and the earlier ones, newest first. last is nil
// if the channel has had no release, or if its record was lost.
func (r *Runner) loadReleases(ctx context.Context, channel string) (last *record.Record, earlier []archiveEntry, err error) {
	if last, err = r.client().Load(ctx, channel, nil); err != nil && !errors.Is(err, record.ErrNoRelease) {
		return nil, nil, err
	}
	text, err := r.store.Load(ctx, catalog.Archive+channel)
	if err != nil {
		return nil, nil, textInReleases.NewError(channel, err)
	}
	list, err := parseArchiveList(channel, text)
	// A release is there twice if the next one was refused, or if it has returned from the archive for its rollback.
	var seen []record.Summary
	if last != nil {
		seen = append(seen, last.Summary())
	}
	for _, e := range slices.Backward(list.Releases) {
		if !slices.ContainsFunc(seen, e.IsSameRelease) {
			earlier, seen = append(earlier, e), append(seen, e.Summary)
		}
	}
	return last, earlier, err
}

// loadArchived returns the record of an entry. It returns nil if the record is damaged, or if a newer one has its slot.
func (r *Runner) loadArchived(ctx context.Context, e archiveEntry) (*record.Record, error) {
	if e.last != nil {
		return e.last, nil
	}
	text, err := r.store.Load(ctx, archiveSlotDataID(e.Channel, e.Slot))
	if err != nil {
		return nil, textInNamedRelease.NewError(e.Release, e.Channel, err)
	}
	if rec, err := record.Parse(e.Channel, text); err == nil && e.IsSameRelease(rec.Summary()) {
		return rec, nil
	}
	return nil, nil
}

// Find returns the newest release with the name among [Runner.Releases]. The name "" stands for the
// last release. The error wraps [record.ErrNoRelease] if there is none.
func (r *Runner) Find(ctx context.Context, channel, name string) (*record.Record, error) {
	return r.FindAttempt(ctx, channel, name, time.Time{})
}

// FindAttempt is like [Runner.Find], for the release that began at a time. The zero time stands for any.
func (r *Runner) FindAttempt(ctx context.Context, channel, name string, began time.Time) (*record.Record, error) {
	isWanted := func(s record.Summary) bool { return s.Release == name && (began.IsZero() || s.Began.Equal(began)) }
	last, earlier, err := r.loadReleases(ctx, channel)
	switch {
	case err != nil:
		return last, err
	case last == nil && name == "":
		return nil, message.AboutChannel.NewError(channel, record.ErrNoRelease)
	case last != nil && (name == "" || isWanted(last.Summary())):
		return last, nil
	}
	if i := slices.IndexFunc(earlier, func(e archiveEntry) bool { return isWanted(e.Summary) }); i >= 0 {
		text, err := r.store.Load(ctx, archiveSlotDataID(channel, earlier[i].Slot))
		if err != nil {
			return nil, textInNamedRelease.NewError(name, channel, err)
		}
		if rec, err := record.Parse(channel, text); err != nil || rec.Release() == name { // otherwise a newer one has just taken the slot
			return rec, err
		}
	}
	return nil, textNoSuchRelease.NewError(channel, record.ErrNoRelease, name, maxKeptReleases, channel)
}
