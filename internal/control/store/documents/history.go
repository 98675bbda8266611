package documents

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/input/fields"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/rules/unknown"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Name and length of a history.
const (
	MaxHistoryEntries = 50
)

// maxHistoryBytes limits the size of a history, so that the backend accepts it.
const maxHistoryBytes = fields.MaxSize - 4<<10

// minHistoryEntries is the number of entries for which a history may exceed [MaxStoredBytes]: undo needs them.
const minHistoryEntries = 3

// Entry is one document of a channel's history.
type Entry struct {
	Revision int64     `yaml:"revision" json:"revision"`
	At       time.Time `yaml:"at" json:"at"`
	By       string    `yaml:"by" json:"by"`
	Note     string    `yaml:"note,omitempty" json:"note,omitempty"`
	Document string    `yaml:"document" json:"document"`
	// Step is the beginning of Note with its code. Read it with [Entry.CodedStep].
	Step message.Coded `yaml:"step,omitempty" json:"step,omitzero"`
	// Unknown has the fields of later versions. An entry never changes, so they stay true.
	Unknown map[string]any `yaml:",inline" json:",embed"`
}

// Channel parses the document.
func (e Entry) Channel() (*sdk.Channel, error) { return sdk.ParseChannel(e.Document) }

type history struct {
	APIVersion string  `yaml:"apiVersion"`
	Channel    string  `yaml:"channel"`
	Entries    []Entry `yaml:"entries"` // by revision

	unknown unknown.Fields
}

// History returns the last documents of the channel, oldest first. If the archive is damaged, it warns once and returns
// the other revisions.
func (c Client) History(ctx context.Context, channel string) ([]Entry, error) {
	entries, err := LoadHistory(ctx, c.Load, channel)
	if errors.Is(err, ErrDamagedArchive) {
		c.warnOnce(err)
		return entries, nil
	}
	return entries, err
}

// ErrDamagedHistory means that the main document of a history cannot be parsed.
var ErrDamagedHistory = message.DeclareError("damage.document.v2", "the document is damaged")

// LoadHistory is like [Client.History] with another function that reads documents. If only the archive is
// unavailable or damaged, it returns the error and the entries of the main document.
func LoadHistory(ctx context.Context, load func(context.Context, string) (string, error), channel string) ([]Entry, error) {
	text, err := load(ctx, catalog.History+channel)
	if err != nil {
		return nil, textHistoryUnread.NewError(channel, err)
	}
	h, err := readHistory(channel, text)
	if err != nil || !lacksRevisions(h.Entries) {
		return h.Entries, err
	}
	if text, err = load(ctx, archivePrefix+channel); err != nil {
		return h.Entries, textArchiveUnread.NewError(channel, err)
	}
	archived, err := parseArchive(channel, text)
	return mergeEntries(h.Entries, archived), err
}

func readHistory(channel, text string) (history, error) {
	h := history{APIVersion: sdk.APIVersion, Channel: channel}
	var err error
	if h.unknown, err = unknown.Unmarshal(text, &h); err != nil {
		return h, textHistoryBeginAgain.NewError(channel, ErrDamagedHistory, err, catalog.History+channel)
	}
	return h, nil
}

// AddToHistory appends a document to the history.
func (c Client) AddToHistory(ctx context.Context, name string, entry Entry) error {
	return c.AddAndArchive(ctx, name, entry, func([]Entry) []Entry { return nil })
}

// AddAndArchive appends a document to the history. selectOld returns those entries of the main document that
// may move to the archive.
func (c Client) AddAndArchive(ctx context.Context, name string, entry Entry, selectOld func([]Entry) []Entry) error {
	return c.Edit(ctx, catalog.History+name, func(text string) (string, error) {
		h, err := readHistory(name, text)
		if err != nil {
			return "", err
		}
		if slices.ContainsFunc(h.Entries, entry.hasSameDocument) {
			return text, nil
		}
		h.Entries = newestEntries(append(h.Entries, entry))
		if old := selectOld(h.Entries); len(old) >= archiveBatch {
			if err := c.writeArchive(ctx, name, h.Entries); errors.Is(err, ErrDamagedArchive) {
				c.warnOnce(err)
			} else if err != nil {
				if ctx.Err() == nil {
					c.Warn(textHistoryUncompressed.New(name, err))
				}
			} else {
				h.Entries = slices.DeleteFunc(slices.Clone(h.Entries), func(e Entry) bool { return slices.ContainsFunc(old, e.hasSameDocument) })
			}
		}
		return renderHistory(h)
	})
}

func (e Entry) hasSameDocument(other Entry) bool { return e.Document == other.Document }

// newestEntries sorts the entries by revision, and returns the last [MaxHistoryEntries].
func newestEntries(entries []Entry) []Entry {
	slices.SortStableFunc(entries, func(a, b Entry) int { return cmp.Compare(a.Revision, b.Revision) })
	return entries[max(0, len(entries)-MaxHistoryEntries):]
}

// renderHistory removes the oldest entries until the history fits.
func renderHistory(h history) (string, error) {
	for {
		text, err := sdk.Render(h.unknown.AddTo(h))
		tooLong := len(text) > maxHistoryBytes || errors.Is(err, sdk.ErrTooLarge) || len(text) > MaxStoredBytes && len(h.Entries) > minHistoryEntries
		if !tooLong || len(h.Entries) <= 1 {
			return text, err
		}
		h.Entries = h.Entries[1:]
	}
}
