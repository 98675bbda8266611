package release

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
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
}

// withRelease returns the list with a release as its newest entry. The release takes the slot of its own
// earlier entry, or else the next one.
func (l archiveList) withRelease(s record.Summary) archiveList {
	const slots = maxKeptReleases - 1
	slot := 0
	if n := len(l.Releases); n > 0 {
		slot = l.Releases[n-1].Slot
		if !l.Releases[n-1].IsSameRelease(s) {
			slot = (slot + 1) % slots
		}
	}
	l.Releases = append(slices.DeleteFunc(slices.Clone(l.Releases), func(e archiveEntry) bool { return e.Slot == slot }), archiveEntry{Summary: s, WhyCodes: s.Why.Whole().CodesOnly(), Slot: slot})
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
	earlier = slices.DeleteFunc(list.Releases, func(e archiveEntry) bool { return last != nil && e.IsSameRelease(last.Summary()) }) // the next release was refused
	slices.Reverse(earlier)
	return last, earlier, err
}

// loadArchived returns the record of an entry. It returns nil if the record is damaged, or if a newer one has its slot.
func (r *Runner) loadArchived(ctx context.Context, e archiveEntry) (*record.Record, error) {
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

var (
	textRepeatsAborted    = message.Declare("release.repeats-aborted", "this plan repeats release %s, which was aborted: %s")
	textReplacesByAborted = message.Declare("release.replaces-by-aborted", "this plan replaces the newer release %s, and repeats release %s, which was aborted: %s")
	textReplacesNewer     = message.Declare("release.replaces-newer", "this plan repeats release %s (%s), and replaces the newer release %s")
)

// convictionText returns the conviction, with its codes unless a later reason has replaced them.
func (e archiveEntry) convictionText() message.Message {
	if e.Why.String() == e.Conviction {
		return e.Why
	}
	return message.Text(e.Conviction)
}

// OlderPlanWarning returns a warning if a plan has the name or the versions of an earlier release that
// a gate has aborted, or if it would replace a newer one. Otherwise it returns the zero message.
func (r *Runner) OlderPlanWarning(ctx context.Context, p *plan.Plan) (message.Message, error) {
	last, earlier, err := r.loadReleases(ctx, p.Channel)
	if err != nil || last == nil {
		return message.Message{}, err
	}
	newer := ""
	code := codeName(p)
	for _, e := range withLastRelease(last, earlier) {
		hasSameName := e.Release == p.Release && p.Deploy.Versions == nil // a hotfix may keep the name of its release
		switch isSame := hasSameName || code != "" && e.Code == code; {
		case isSame && e.Conviction != "" && newer == "":
			return textRepeatsAborted.New(e.Release, e.convictionText()), nil
		case isSame && e.Conviction != "":
			return textReplacesByAborted.New(newer, e.Release, e.convictionText()), nil
		case isSame && newer == "":
			return message.Message{}, nil
		case isSame:
			return textReplacesNewer.New(e.Release, e.Result, newer), nil
		case newer == "" && (e.Result == string(record.Completed) || e.Status != ""):
			newer = e.Release
		}
	}
	return message.Message{}, nil
}

// codeName identifies the code of a plan across release names; "" if the plan names no version.
func codeName(p *plan.Plan) string {
	if len(p.Deploy.Versions) > 0 {
		return fmt.Sprintf("versions %x", sha256.Sum256(fmt.Appendf(nil, "%q", p.Deploy.Versions))) // fmt sorts the keys
	}
	if p.Deploy.Version == "" {
		return ""
	}
	return record.TruncateReason(strings.Join(append([]string{p.Deploy.Version}, slices.Sorted(slices.Values(p.Deploy.Services))...), " "))
}
