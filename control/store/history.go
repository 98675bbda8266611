package store

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/documents"
	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// HistoryPrefix + channel is the name of the document with the channel's history.
const HistoryPrefix = documents.HistoryPrefix

// MaxHistory is the number of documents that the history of a channel keeps.
const MaxHistory = documents.MaxHistory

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

// History returns the last documents of the channel, oldest first.
func (s *Store) History(ctx context.Context, channel string) ([]Entry, error) {
	entries, err := s.documents().History(ctx, channel)
	return convert(entries, func(e documents.Entry) Entry { return Entry(e) }), err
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
