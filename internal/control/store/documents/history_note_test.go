package documents

import (
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

func TestNoteKeepsItsCodeInHistoryAndArchive(t *testing.T) {
	step := message.Format{Code: "note.later", English: "a later step for %s"}.New("order") // the reader does not know it
	c := (&mapBackend{texts: map[string]string{}}).newClient()
	for revision := 1; revision <= archiveBatch+1; revision++ {
		e := entryAt(revision)
		e.Note, e.Step = step.String()+": a: b", step.Coded()
		if err := c.AddAndArchive(t.Context(), "shop", e, func(all []Entry) []Entry { return all[:len(all)-1] }); err != nil {
			t.Fatal(err)
		}
	}
	entries, err := c.History(t.Context(), "shop")
	if err != nil || len(entries) != archiveBatch+1 {
		t.Fatalf("got %d entries and %v, want %d", len(entries), err, archiveBatch+1)
	}
	for _, e := range entries {
		if got, want := e.CodedNote(), []message.Message{step, message.Text("a: b")}; e.CodedStep() != step || !slices.Equal(got.Args(), want) {
			t.Errorf("revision %d: got the step %q and the parts %q, want %q", e.Revision, e.CodedStep().Code(), got.Args(), want)
		}
	}
}

func TestCodeDescribesOnlyTheNoteNextToIt(t *testing.T) {
	step := message.Format{Code: "note.later", English: "lift"}.New().Coded()
	for name, tt := range map[string]struct {
		entry              Entry
		wantStep, wantNote string
	}{
		"no reason":               {Entry{Note: "lift", Step: step}, "note.later", "note.later"},
		"a reason":                {Entry{Note: "lift: mended", Step: step}, "note.later", "note.with-reason"},
		"rewritten by 0.10.0":     {Entry{Note: "finish: idle: v1"}, "note.finish", "note.with-reason"},
		"edited to another step":  {Entry{Note: "delete", Step: step}, "note.delete", "note.delete"},
		"edited to a longer word": {Entry{Note: "lifted", Step: step}, "", ""},
		"a reason without a step": {Entry{Note: ": mended"}, "", ""},
	} {
		if step, note := tt.entry.CodedStep(), tt.entry.CodedNote(); step.Code() != tt.wantStep || note.Code() != tt.wantNote || note.String() != tt.entry.Note {
			t.Errorf("%s: got the codes %q and %q for %q, want %q and %q", name, step.Code(), note.Code(), note, tt.wantStep, tt.wantNote)
		}
	}
}
