package documents

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// mapBackend has any number of documents, and refuses writes to one of them.
type mapBackend struct {
	texts     map[string]string
	refusedID string
}

func (b *mapBackend) Load(_ context.Context, id string) (string, error) { return b.texts[id], nil }

func (b *mapBackend) Publish(_ context.Context, id, content, old string) error {
	if id == b.refusedID {
		return sdk.ErrPermanent
	}
	if b.texts[id] != old {
		return sdk.ErrConflict
	}
	b.texts[id] = content
	return nil
}

func (b *mapBackend) newClient() Client {
	return Client{Backend: b, State: &SharedState{}, Warn: func(message.Message) {}}
}

func entryAt(revision int) Entry {
	return Entry{Revision: int64(revision), Document: fmt.Sprint("revision: ", revision)}
}

// The writers have outdated copies of both documents, some never archive, and some writes of the archive fail.
func TestArchiveLosesNoEntry(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		b := &mapBackend{texts: map[string]string{}}
		writers := []Client{b.newClient(), b.newClient()}
		var want []Entry
		for i := range rapid.IntRange(1, MaxHistoryEntries+10).Draw(t, "revisions") {
			want = newestEntries(append(want, entryAt(i+1)))
			b.refusedID = rapid.SampledFrom([]string{"", "", archivePrefix + "shop"}).Draw(t, "refused")
			keepsEvery := rapid.Int64Range(1, 9).Draw(t, "keeps every")
			err := writers[rapid.IntRange(0, 1).Draw(t, "writer")].AddAndArchive(t.Context(), "shop", entryAt(i+1), func(all []Entry) []Entry {
				return slices.DeleteFunc(slices.Clone(all[:len(all)-1]), func(e Entry) bool { return e.Revision%keepsEvery == 0 })
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		if got, err := b.newClient().History(t.Context(), "shop"); err != nil || !slices.EqualFunc(got, want, Entry.hasSameDocument) {
			t.Fatalf("got %v, %v, want %v", got, err, want)
		}
	})
}

func TestMainDocumentOverridesArchive(t *testing.T) {
	b := &mapBackend{texts: map[string]string{}}
	c, restored := b.newClient(), Entry{Revision: 2, Document: "restored"}
	if err := c.writeArchive(t.Context(), "shop", []Entry{entryAt(1), entryAt(2), entryAt(3)}); err != nil {
		t.Fatal(err)
	}
	check := func(situation string, want ...Entry) {
		t.Helper()
		if got, err := c.History(t.Context(), "shop"); err != nil || !slices.EqualFunc(got, want, Entry.hasSameDocument) {
			t.Errorf("%s: got %v, %v, want %v", situation, got, err, want)
		}
	}
	check("no main document")
	if err := c.AddToHistory(t.Context(), "shop", restored); err != nil {
		t.Fatal(err)
	}
	check("older main document", entryAt(1), restored)
	b.texts[archivePrefix+"shop"] = "damaged"
	check("damaged archive", restored)
}

func TestDamagedArchiveIsNamedAndKept(t *testing.T) {
	b := &mapBackend{texts: map[string]string{archivePrefix + "shop": "damaged"}}
	c, warnings := b.newClient(), []string{}
	c.Warn = func(text message.Message) { warnings = append(warnings, text.String()) }
	const first, last = 10, 16
	for revision := first; revision <= last; revision++ {
		if err := c.AddAndArchive(t.Context(), "shop", entryAt(revision), func(all []Entry) []Entry { return all[:len(all)-1] }); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := c.History(t.Context(), "shop"); err != nil || len(got) != last-first+1 || b.texts[archivePrefix+"shop"] != "damaged" {
		t.Errorf("got %d entries, %v and the archive %q, want all new entries and the old archive", len(got), err, b.texts[archivePrefix+"shop"])
	}
	if len(warnings) != 1 || !strings.Contains(warnings[0], archivePrefix+"shop") {
		t.Errorf("got the warnings %q, want one with the name of the archive", warnings)
	}
}
