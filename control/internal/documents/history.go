package documents

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/bluegreen-go/bluegreen/internal/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Name and length of a history.
const (
	HistoryPrefix     = catalog.History
	MaxHistoryEntries = 50
)

// maxHistoryBytes limits the size of a history, so that the backend accepts it.
const maxHistoryBytes = sdk.MaxDocument - 4<<10

// minHistoryEntries is the number of entries for which a history may exceed [MaxStoredBytes]: undo needs them.
const minHistoryEntries = 3

// Entry is one document of a channel's history.
type Entry struct {
	Revision int64     `yaml:"revision" json:"revision"`
	At       time.Time `yaml:"at" json:"at"`
	By       string    `yaml:"by" json:"by"`
	Note     string    `yaml:"note,omitempty" json:"note,omitempty"`
	Document string    `yaml:"document" json:"document"`
}

// Channel parses the document.
func (e Entry) Channel() (*sdk.Channel, error) { return sdk.ParseChannel(e.Document) }

type history struct {
	APIVersion string  `yaml:"apiVersion"`
	Channel    string  `yaml:"channel"`
	Entries    []Entry `yaml:"entries"` // by revision
}

// History returns the last documents of the channel, oldest first.
func (c Client) History(ctx context.Context, channel string) ([]Entry, error) {
	text, err := c.Load(ctx, HistoryPrefix+channel)
	if err != nil {
		return nil, fmt.Errorf("failed to read the history of channel %s: %w", channel, err)
	}
	return ParseHistory(channel, text)
}

// ParseHistory returns the entries in the text of a channel's history, oldest first.
func ParseHistory(channel, text string) ([]Entry, error) {
	h, err := readHistory(channel, text)
	return h.Entries, err
}

func readHistory(channel, text string) (history, error) {
	h := history{APIVersion: sdk.APIVersion, Channel: channel}
	if err := yaml.Unmarshal([]byte(text), &h); err != nil {
		return h, fmt.Errorf("failed to read the history of channel %s: %w", channel, err)
	}
	return h, nil
}

// AddToHistory appends a document to the history.
func (c Client) AddToHistory(ctx context.Context, name string, entry Entry) error {
	return c.Edit(ctx, HistoryPrefix+name, func(text string) (string, error) {
		h, err := readHistory(name, text)
		if err != nil {
			return "", err
		}
		if slices.ContainsFunc(h.Entries, func(e Entry) bool { return e.Document == entry.Document }) {
			return text, nil
		}
		h.Entries = append(h.Entries, entry)
		slices.SortStableFunc(h.Entries, func(a, b Entry) int { return cmp.Compare(a.Revision, b.Revision) })
		h.Entries = h.Entries[max(0, len(h.Entries)-MaxHistoryEntries):]
		return renderHistory(h)
	})
}

// renderHistory removes the oldest entries until the history fits.
func renderHistory(h history) (string, error) {
	for {
		text, err := sdk.Render(h)
		tooLong := len(text) > maxHistoryBytes || errors.Is(err, sdk.ErrTooLarge) || len(text) > MaxStoredBytes && len(h.Entries) > minHistoryEntries
		if !tooLong || len(h.Entries) <= 1 {
			return text, err
		}
		h.Entries = h.Entries[1:]
	}
}
