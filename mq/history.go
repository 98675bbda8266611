package mq

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Errors of histories. They are wrapped with the invalid value and its position.
var (
	ErrHistory   = message.DeclareError("damage.migration.v2", "invalid migration history")
	ErrRewritten = errors.New("the migration history was rewritten")
)

// epochMarkLength is the length of an epoch's mark in characters.
const epochMarkLength = 8

// History records all migrations: which subscriptions have had coloured groups, and for the
// messages of which epochs. Each migration adds an epoch, and the entries of earlier epochs do not
// change. Entries that have ended are removed when no group needs them any more, see
// [History.ForgetLanes] and [History.Compact]. A History is immutable after parsing; its methods may
// be called concurrently.
type History struct {
	APIVersion string   `yaml:"apiVersion"`
	Requires   []string `yaml:"requires,omitempty"`
	Epoch      int64    `yaml:"epoch"` // the newest epoch; 0 before the first migration
	// Marks contains a random mark for each epoch DroppedMarks+1..Epoch. No two timelines share a mark.
	Marks        []string `yaml:"marks,flow"`
	DroppedMarks int64    `yaml:"droppedMarks,omitempty"`
	Entries      []Entry  `yaml:"entries"` // in ascending order for each subscription

	// Prepared lists subscriptions whose coloured groups exist although no entry is open. This is
	// the case before a migration, so that the groups already have members, and after the return to
	// one group until the coloured groups are empty. Prepared has no influence on the owner of a
	// message and changes without a new epoch.
	Prepared []Subscription `yaml:"prepared,omitempty"`

	// Forgotten is an epoch. Entries that began before it may be missing, because no group needs
	// them any more. See [History.ForgetLanes] and [History.Compact].
	Forgotten int64 `yaml:"forgotten,omitempty"`
	// Checkpoints give the age of epochs, in ascending order. Commands up to 0.10.0 drop them, which
	// only delays [History.Compact].
	Checkpoints []Checkpoint `yaml:"checkpoints,omitempty"`

	// Brokers contains, by base group, the brokers on which its topics were seen. A group is not
	// empty while one of them is unavailable. GoneBrokers contains brokers that will not return.
	// Neither has an influence on the owner of a message. See [History.WithBrokers].
	Brokers     map[string][]string `yaml:"brokers,omitempty"`
	GoneBrokers []string            `yaml:"goneBrokers,omitempty,flow"`

	// Preparers names, by base group, the boot ID of a process that does the brokers' part of a migration. See
	// [History.WithPreparers].
	Preparers map[string]string `yaml:"preparers,omitempty"`
	// Checked lists the base groups whose preparers must first check that the migration loses nothing. See
	// [History.WithCheckedPreparers].
	Checked []string `yaml:"checked,omitempty,flow"`

	// Revision grows with each publish, so that a reader recognizes an outdated document.
	Revision int64 `yaml:"revision"`

	epochRanges map[subscriptionLaneKey][]epochRange
	lanes       map[Subscription][]Lane // with a group that exists
}

// Entry assigns the messages of a subscription that were sent in the epochs From <= e < To: to the
// coloured groups, by their colour in the channel, or to the group of a lane.
type Entry struct {
	Service      string `yaml:"service"`
	Subscription `yaml:",inline"`
	Channel      string `yaml:"channel,omitempty"`
	// Lane is set instead of Channel if the entry applies to messages in this lane. By lists the
	// lanes whose processes run the group that owns these messages, in order of priority. The first
	// one gives the group its name: it is Lane itself, or the nearest of its parents that contains
	// the service.
	Lane string   `yaml:"lane,omitempty"`
	By   []string `yaml:"by,omitempty,flow"`
	From int64    `yaml:"from"`
	To   int64    `yaml:"to,omitempty"` // 0: no end yet

	// Retired is set when the groups were empty after the end of the entry.
	Retired bool `yaml:"retired,omitempty"`
}

// Subscription is a topic to which a base consumer group subscribes.
type Subscription struct {
	Group string `yaml:"group"`
	Topic string `yaml:"topic"`
}

func (s Subscription) String() string { return s.Group + "@" + s.Topic }

// subscriptionLaneKey identifies the messages of a subscription that are in one lane, or in none.
type subscriptionLaneKey struct {
	Subscription

	lane string
}

func (w subscriptionLaneKey) String() string {
	if w.lane == "" {
		return w.Subscription.String()
	}
	return w.Subscription.String() + " in lane " + w.lane
}

type epochRange struct {
	from, to      int64
	channel       string
	consumerLanes string // Entry.By, separated by commas
}

// groupLane returns the lane that gives the group its name, or "" if the range is not for a lane.
func (s *epochRange) groupLane() string {
	lane, _, _ := strings.Cut(s.consumerLanes, ",")
	return lane
}

// ParseHistory parses the history document. "" is the history before the first migration. Unknown
// fields are ignored, but an unknown feature in requires is an error.
func ParseHistory(doc string) (*History, error) {
	h := &History{APIVersion: sdk.APIVersion}
	dec := yaml.NewDecoder(bytes.NewReader([]byte(doc)))
	if err := dec.Decode(h); err != nil && !errors.Is(err, io.EOF) {
		return nil, message.Because.NewError(ErrHistory, err)
	}
	if err := h.buildIndex(); err != nil {
		return nil, message.Because.NewError(ErrHistory, err)
	}
	return h, nil
}

// buildIndex validates the history and builds the index for [Owner].
func (h *History) buildIndex() error {
	switch {
	case h.APIVersion != sdk.APIVersion:
		return textAboutVersion.NewError(h.APIVersion, sdk.ErrUnknownVersion)
	case slices.ContainsFunc(h.Requires, func(f string) bool { return f != featureLanes && f != featureDroppedMarks }):
		return fmt.Errorf(`the field "requires" is %q: %w`, h.Requires, sdk.ErrUnknownFeature)
	case h.Revision < 0:
		return textMigrationRevision.NewError(h.Revision)
	case h.DroppedMarks < 0 || h.DroppedMarks > 0 && len(h.Marks) == 0 || h.Epoch < 0 || int64(len(h.Marks)) != h.Epoch-h.DroppedMarks:
		return textMigrationMarks.NewError(h.Epoch, len(h.Marks))
	}
	marks := make(map[string]bool, len(h.Marks))
	for i, m := range h.Marks {
		if !isValidEpochMark(m) {
			return textMigrationMark.NewError(i, m, epochMarkLength)
		}
		if marks[m] {
			return textMigrationDuplicate.NewError(i, m)
		}
		marks[m] = true
	}
	for i, sub := range h.Prepared {
		if sub.Group == "" || sub.Topic == "" {
			return textMigrationPrepared.NewError(i)
		}
	}
	h.epochRanges, h.lanes = map[subscriptionLaneKey][]epochRange{}, map[Subscription][]Lane{}
	channels := map[string]string{} // by service, for open entries
	for i, e := range h.Entries {
		if err := h.indexEntry(e, channels); err != nil {
			return fmt.Errorf("entries[%d]: %s: %w", i, subscriptionLaneKey{e.Subscription, e.Lane}, err)
		}
	}
	return nil
}

func (h *History) indexEntry(e Entry, channels map[string]string) error {
	at := subscriptionLaneKey{e.Subscription, e.Lane}
	earlier := h.epochRanges[at]
	switch {
	case e.Service == "" || e.Group == "" || e.Topic == "" || e.Channel == "" && e.Lane == "":
		return textMigrationEntry.NewError()
	case e.Lane != "":
		if err := h.checkLane(&e); err != nil {
			return err
		}
	}
	switch {
	case e.From < 1 || e.From > h.Epoch:
		return textMigrationStart.NewError(e.From, h.Epoch)
	case e.To != 0 && (e.To <= e.From || e.To > h.Epoch):
		return textMigrationEnd.NewError(e.To, e.From+1, h.Epoch)
	case len(earlier) > 0 && (earlier[len(earlier)-1].to == 0 || earlier[len(earlier)-1].to > e.From):
		return textMigrationOverlap.NewError(e.From)
	}
	if e.To == 0 && e.Lane == "" {
		if ch, ok := channels[e.Service]; ok && ch != e.Channel {
			return textMigrationChannels.NewError(e.Service, ch, e.Channel)
		}
		channels[e.Service] = e.Channel
	}
	h.epochRanges[at] = append(earlier, epochRange{e.From, e.To, e.Channel, strings.Join(e.By, ",")})
	h.addLane(&e)
	return nil
}

// IsPrepared reports whether the history lists the subscription as prepared: its coloured groups
// exist although no entry is open.
func (h *History) IsPrepared(sub Subscription) bool { return slices.Contains(h.Prepared, sub) }

// IsReturning reports whether the subscription is closed but not retired: new messages belong to
// the base group, and the coloured groups may still contain messages of their own.
func (h *History) IsReturning(sub Subscription) bool {
	for _, e := range slices.Backward(h.Entries) {
		if e.Subscription == sub && e.Lane == "" {
			return e.To != 0 && !e.Retired
		}
	}
	return false
}

// isOlderThan reports whether h was published before o. Both must belong to the same timeline.
func (h *History) isOlderThan(o *History) bool {
	return h.Epoch < o.Epoch || h.Epoch == o.Epoch && h.Revision < o.Revision
}

// equal reports whether two histories, one of which follows the other, have the same content.
func (h *History) equal(o *History) bool {
	return h.Epoch == o.Epoch && slices.Equal(h.Prepared, o.Prepared)
}

// Document returns the history as a document to publish.
func (h *History) Document() (string, error) { return sdk.Render(h) }

// follows returns [ErrRewritten] unless h continues prev: all epochs of prev and their entries must
// be unchanged in h. The publisher calls it before each publish, and every reader for each newer
// history.
func (h *History) follows(prev *History) error {
	if h.Epoch < prev.Epoch {
		return fmt.Errorf("%w: epoch %d is older than the known epoch %d", ErrRewritten, h.Epoch, prev.Epoch)
	}
	for i, m := range prev.Marks {
		if epoch := prev.DroppedMarks + int64(i) + 1; h.contradicts(epoch, m) {
			return fmt.Errorf("%w: the mark of epoch %d has changed", ErrRewritten, epoch)
		}
	}
	for w, spans := range prev.epochRanges {
		for i, was := range spans {
			now := h.findRangeByStart(w, was.from)
			switch {
			case now == nil && h.mayLack(w, was):
			case now == nil || *now != was && !now.isClosedVersion(was, prev.Epoch):
				return fmt.Errorf("%w: entry %d of subscription %s has changed", ErrRewritten, i, w)
			}
		}
	}
	for w, spans := range h.epochRanges {
		for _, s := range spans {
			if s.from <= prev.Epoch && prev.findRangeByStart(w, s.from) == nil {
				return fmt.Errorf("%w: subscription %s has a new entry that begins at the past epoch %d", ErrRewritten, w, s.from)
			}
		}
	}
	return nil
}

// findRangeByStart returns the range that begins at the epoch from, or nil.
func (h *History) findRangeByStart(w subscriptionLaneKey, from int64) *epochRange {
	spans := h.epochRanges[w]
	if i := slices.IndexFunc(spans, func(s epochRange) bool { return s.from == from }); i >= 0 {
		return &spans[i]
	}
	return nil
}

// isClosedVersion reports whether s equals was, except that s ends after the epoch and was had no end.
func (s epochRange) isClosedVersion(was epochRange, epoch int64) bool {
	return was.to == 0 && s.to > epoch && s.from == was.from && s.channel == was.channel && s.consumerLanes == was.consumerLanes
}

func isValidEpochMark(s string) bool {
	if len(s) != epochMarkLength {
		return false
	}
	for i := range len(s) {
		if (s[i] < '0' || s[i] > '9') && (s[i] < 'a' || s[i] > 'f') {
			return false
		}
	}
	return true
}
