package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// HistoryPrefix + channel is the name of the document with the channel's history.
const HistoryPrefix = "bluegreen.history."

// MaxHistory is the number of documents that the history of a channel keeps.
const MaxHistory = 50

// maxHistoryBytes limits the size of a history, so that the backend accepts it.
const maxHistoryBytes = sdk.MaxDocument - 4<<10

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
func (s *Store) History(ctx context.Context, channel string) ([]Entry, error) {
	text, err := s.documents().Load(ctx, HistoryPrefix+channel)
	if err != nil {
		return nil, fmt.Errorf("history of %s: %w", channel, err)
	}
	h, err := readHistory(channel, text)
	return h.Entries, err
}

func readHistory(channel, text string) (history, error) {
	h := history{APIVersion: sdk.APIVersion, Channel: channel}
	if err := yaml.Unmarshal([]byte(text), &h); err != nil {
		return h, fmt.Errorf("history of %s: %w", channel, err)
	}
	return h, nil
}

// addToHistory appends a document to the history.
func (s *Store) addToHistory(ctx context.Context, name string, entry Entry) error {
	return s.documents().Edit(ctx, HistoryPrefix+name, func(text string) (string, error) {
		h, err := readHistory(name, text)
		if err != nil {
			return "", err
		}
		if slices.ContainsFunc(h.Entries, func(e Entry) bool { return e.Document == entry.Document }) {
			return text, nil
		}
		h.Entries = append(h.Entries, entry)
		slices.SortStableFunc(h.Entries, func(a, b Entry) int { return cmp.Compare(a.Revision, b.Revision) })
		h.Entries = h.Entries[max(0, len(h.Entries)-MaxHistory):]
		return renderHistory(h)
	})
}

// renderHistory removes the oldest entries until the history fits.
func renderHistory(h history) (string, error) {
	for {
		text, err := sdk.Render(h)
		tooLong := len(text) > maxHistoryBytes || errors.Is(err, sdk.ErrTooLarge)
		if !tooLong || len(h.Entries) <= 1 {
			return text, err
		}
		h.Entries = h.Entries[1:]
	}
}

// servingSince returns the first revision since which the colour has been in without a break, up
// to doc. It returns 0 if the colour is out in doc. A gap in the history counts as a break.
func servingSince(entries []Entry, doc Doc, color sdk.Color) int64 {
	if !fleet.Serves(doc.Channel, color) {
		return 0
	}
	since := doc.Revision
	for _, e := range slices.Backward(entries) {
		if e.Revision >= doc.Revision {
			continue
		}
		ch, err := e.Channel()
		if err != nil || e.Revision != since-1 || !fleet.Serves(ch, color) {
			break
		}
		since = e.Revision
	}
	return since
}
