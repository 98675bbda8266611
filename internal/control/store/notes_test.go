package store

import (
	"slices"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

func TestOnlyTheHistoryHasTheCodeOfANote(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		if _, err := New(w.memory, WithAuthor("ann@desk"), WithNote("why: not")).Share(w.ctx, "checkout", share(1, 3)); err != nil {
			t.Fatal(err)
		}
		entries, err := w.store.History(w.ctx, "checkout")
		if err != nil {
			t.Fatal(err)
		}
		last := entries[len(entries)-1]
		if want := noteShare.New(1, 3); last.Step.Message != want || last.CodedNote() != message.WithReason.New(want, "why: not") {
			t.Errorf("got the step %q for the note %q, want %q", last.Step.Code(), last.Note, want.Code())
		}
		var doc struct{ Publish map[string]any }
		if err := yaml.Unmarshal([]byte(last.Document), &doc); err != nil {
			t.Fatal(err)
		}
		for field := range doc.Publish {
			if !slices.Contains([]string{"by", "at", "note", "nonce"}, field) {
				t.Errorf("the document has publish.%s, which lint of 0.10.0 refuses", field)
			}
		}
	})
}

func TestEndOfAReleaseIsFoundByItsCode(t *testing.T) {
	reworded := noteFinish.With("done", nil)
	for name, tt := range map[string]struct {
		note        string
		step        message.Message
		isCompleted bool
	}{
		"other words":                     {"done: v2", reworded, true},
		"an entry of 0.10.0":              {"finish: idle: v2", message.Message{}, true},
		"an abandoned release":            {"abandon: idle", noteAbandon.New(), false},
		"another step with similar words": {"finish early", noteAbandon.With("finish early", nil), false},
	} {
		entries := historyOf(t, "i1i")
		entries[2].At, entries[2].Note, entries[2].Step = time.Unix(1, 0), tt.note, tt.step.Coded()
		if got := !acceptanceTime(entries, false).IsZero(); got != tt.isCompleted {
			t.Errorf("%s: got completed = %t, want %t", name, got, tt.isCompleted)
		}
	}
}
