package store

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/input/fields"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// flakyBackend is a backend in which publishes fail in a given way.
type flakyBackend struct {
	*Memory
	beforePublish func(dataID string) error // after an error the publish does not happen
	afterPublish  func(dataID string) error // after an error the publish has happened
}

func (f *flakyBackend) Publish(ctx context.Context, dataID, content, old string) error {
	if f.beforePublish != nil {
		if err := f.beforePublish(dataID); err != nil {
			return err
		}
	}
	err := f.Memory.Publish(ctx, dataID, content, old)
	if err == nil && f.afterPublish != nil {
		return f.afterPublish(dataID)
	}
	return err
}

// A publish happens once if its response is lost, or if a retry of the client turns the response
// into a conflict.
func TestLostResponseDoesNotPublishTwice(t *testing.T) {
	for _, answer := range []error{errors.New("timeout"), fmt.Errorf("md5: %w", sdk.ErrConflict)} {
		backend := &flakyBackend{Memory: NewMemory(), afterPublish: func(string) error { return answer }}
		s := New(backend, WithAuthor("ann"))
		if _, err := s.Create(t.Context(), "checkout", []string{"order"}); err != nil {
			t.Errorf("%v: %v", answer, err)
		}
		if entries, err := s.History(t.Context(), "checkout"); err != nil || len(entries) != 1 {
			t.Errorf("%v: got %d entries, %v, want 1", answer, len(entries), err)
		}
	}
}

// interruptedBackend ends an operation during its read of the index, as a runner does that takes over.
type interruptedBackend struct {
	*Memory
	cancel context.CancelFunc
}

func (b interruptedBackend) Load(ctx context.Context, dataID string) (string, error) {
	if dataID == catalog.Index {
		b.cancel()
		return "", ctx.Err()
	}
	return b.Memory.Load(ctx, dataID)
}

func TestInterruptedOperationDoesNotWarn(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	memory := NewMemory()
	if _, err := New(memory).Create(ctx, "checkout", []string{"order"}); err != nil {
		t.Fatal(err)
	}
	s := New(interruptedBackend{memory, cancel}, WithObserver(func(e Event) { t.Errorf("got %v, want no event", e) }))
	if _, _ = beginOperation(ctx, s, "checkout"); ctx.Err() == nil {
		t.Error("the operation has not read the index")
	}
}

// A publish that fails without an effect is retried.
func TestFailedPublishIsRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		failed := map[string]bool{}
		backend := &flakyBackend{Memory: NewMemory(), beforePublish: func(dataID string) error {
			if !failed[dataID] {
				failed[dataID] = true
				return errors.New("timeout")
			}
			return nil
		}}
		if _, err := New(backend).Create(t.Context(), "checkout", []string{"order"}); err != nil {
			t.Error(err)
		}
	})
}

// Concurrent writers of the index and the history do not lose changes.
func TestConcurrentIndexWritesLoseNoChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		memory := NewMemory()
		s := New(memory)
		errs := make(chan error)
		const n = 8
		for i := range n {
			go func() {
				_, err := s.Create(t.Context(), fmt.Sprintf("c%d", i), []string{fmt.Sprintf("s%d", i)})
				errs <- err
			}()
		}
		go func() { errs <- s.SetJitter(t.Context(), 2*time.Second) }()
		for range n + 1 {
			if err := <-errs; err != nil {
				t.Error(err)
			}
		}
		ix, err := s.Index(t.Context())
		if err != nil || len(ix.Channels) != n || ix.Settings.Jitter() != 2*time.Second || ix.Revision > n+1 { // concurrent channels may share one update
			t.Errorf("got %+v, %v", ix, err)
		}
		if err := s.SetJitter(t.Context(), -1); err == nil {
			t.Error("a negative jitter was accepted")
		}
	})
}

// A full history drops its oldest entries. It has a limit for the number of entries and one for
// the size.
func TestHistoryIsBounded(t *testing.T) {
	for _, tt := range []struct {
		name      string
		note      int // characters
		low, high int // expected number of entries
	}{
		{"short entries", 10, documents.MaxHistoryEntries, documents.MaxHistoryEntries},
		{"long entries", 6000, 10, documents.MaxHistoryEntries - 1},
	} {
		t.Run(tt.name, func(t *testing.T) {
			memory := NewMemory()
			s := New(memory, WithAuthor("ann"), WithNote(strings.Repeat("x", tt.note)))
			if _, err := s.Create(t.Context(), "checkout", []string{"order"}); err != nil {
				t.Fatal(err)
			}
			r, err := beginOperation(t.Context(), s, "checkout")
			if err != nil {
				t.Fatal(err)
			}
			var old []documents.Entry
			for i := range min(documents.MaxHistoryEntries, fields.MaxSize/len(r.doc.Text)) {
				old = append(old, documents.Entry{Revision: int64(i - documents.MaxHistoryEntries), Document: fmt.Sprint(i, r.doc.Text)})
			}
			full, err := yaml.Marshal(map[string]any{"entries": old})
			if err != nil {
				t.Fatal(err)
			}
			memory.Put(catalog.History+"checkout", string(full))
			for range 3 {
				next, err := transition.RequestReports(r.doc.Channel)
				if err := r.Publish(t.Context(), next, err, message.Text("probe")); err != nil {
					t.Fatal(err)
				}
			}
			text, _ := memory.Load(t.Context(), catalog.History+"checkout")
			entries, err := s.History(t.Context(), "checkout")
			if err != nil || len(text) > fields.MaxSize || len(entries) < tt.low || len(entries) > tt.high {
				t.Fatalf("got %d entries, %d bytes, %v, want %d to %d entries", len(entries), len(text), err, tt.low, tt.high)
			}
			for i, e := range entries[len(entries)-3:] {
				if want := r.doc.Revision - 2 + int64(i); e.Revision != want {
					t.Errorf("got revision %d, want %d: the newest stay", e.Revision, want)
				}
			}
		})
	}
}

// A new channel with the name of a deleted one continues its revisions.
func TestRecreatedChannelContinuesRevisions(t *testing.T) {
	memory := NewMemory()
	s := New(memory)
	first, err := s.Create(t.Context(), "checkout", []string{"order"})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Create(t.Context(), "checkout", []string{"order"}); !errors.Is(err, ErrExists) {
		t.Errorf("got %v, want ErrExists", err)
	}
	if err := s.Delete(t.Context(), "checkout"); err != nil {
		t.Fatal(err)
	}
	second, err := s.Create(t.Context(), "checkout", []string{"stock"})
	if err != nil || second.Revision <= first.Revision+1 {
		t.Errorf("got %+v, %v, want a revision above the tombstone", second.Channel, err)
	}
	for _, bad := range []string{"", "UPPER", "a b", strings.Repeat("x", 70)} {
		if _, err := s.Create(t.Context(), bad, []string{"order"}); err == nil {
			t.Errorf("created %q", bad)
		}
	}
}

// An idle channel can get other services, and keeps its gray rules.
func TestConfigureKeepsGrayRules(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShop()
		if _, err := w.store.SetGray(w.ctx, "checkout", transition.Gray{Salt: "a"}); err != nil {
			t.Fatal(err)
		}
		doc, err := w.store.Configure(w.ctx, "checkout", Basics{Services: []string{"payment"}})
		if err != nil || !slices.Equal(doc.Services, []string{"payment"}) || doc.Salt != "a" || doc.WhenEmpty != sdk.UseOther {
			t.Fatalf("got %+v, %v", doc.Channel, err)
		}
		if same, err := w.store.Configure(w.ctx, "checkout", Basics{WhenEmpty: sdk.UseOther}); err != nil || same.Revision != doc.Revision {
			t.Errorf("got revision %d, %v: want none for nothing new", same.Revision, err)
		}
		_, err = w.store.Configure(w.ctx, "checkout", Basics{WhenEmpty: "never"})
		_ = mustFail[*transition.RuleError](t, err, "whenEmpty", "never")

		if _, err := w.store.Activate(w.ctx, "checkout", sdk.Release{ID: "r1"}); err != nil {
			t.Fatal(err)
		}
		_, err = w.store.Configure(w.ctx, "checkout", Basics{WhenEmpty: sdk.Fail})
		_ = mustFail[*transition.RuleError](t, err, "a release is running")
		if _, err := w.store.Finish(w.ctx, "checkout"); err != nil {
			t.Fatal(err)
		}
		if err := w.store.Delete(w.ctx, "checkout"); err != nil {
			t.Fatal(err)
		}
		if _, err = w.store.Configure(w.ctx, "checkout", Basics{WhenEmpty: sdk.Fail}); !errors.Is(err, ErrNotFound) {
			t.Errorf("a deleted channel: got %v", err)
		}
	})
}

func TestLintFindsProblemsInDocuments(t *testing.T) {
	ok := func(s *Store) {
		for _, name := range []string{"billing", "checkout"} {
			if _, err := s.Create(context.Background(), name, []string{name + "-svc", "payment"}); err != nil {
				t.Fatal(err)
			}
		}
	}
	replace := func(m *Memory, dataID, old, now string) {
		text, _ := m.Load(context.Background(), dataID)
		if !strings.Contains(text, old) {
			t.Fatalf("%s has no %q:\n%s", dataID, old, text)
		}
		m.Put(dataID, strings.ReplaceAll(text, old, now))
	}
	tests := []struct {
		name  string
		spoil func(m *Memory)
		want  string
	}{
		{"document gone", func(m *Memory) { m.Put(sdk.ChannelDataID("billing"), "") }, "bluegreen.channel.billing: the index lists this channel, but its document is gone"},
		{"unknown field", func(m *Memory) { replace(m, sdk.ChannelDataID("billing"), "state:", "colour: red\nstate:") }, "colour"},
		{"no YAML", func(m *Memory) { m.Put(sdk.ChannelDataID("billing"), "{") }, "problem: bluegreen.channel.billing"},
		{"two active channels", func(m *Memory) {
			replace(m, sdk.ChannelDataID("billing"), "state: idle", "state: active")
			replace(m, sdk.ChannelDataID("checkout"), "state: idle", "state: active")
		}, "problem: payment: the service is in active channels billing and checkout"},
		{"active without a claim", func(m *Memory) {
			replace(m, sdk.ChannelDataID("billing"), "state: idle", "state: active")
		}, "service payment is in active channel billing, but the index does not list that channel as its owner"},
		{"claim without a channel", func(m *Memory) {
			replace(m, catalog.Index, "owners: {}", "owners: {payment: stock}")
		}, "payment is claimed by channel stock, but that channel has no active release"},
		{"edited elsewhere", func(m *Memory) { replace(m, sdk.ChannelDataID("billing"), "blue: 1", "blue: 2") }, "edited with another tool"},
		{"index behind", func(m *Memory) { replace(m, sdk.ChannelDataID("billing"), "revision: 1", "revision: 9") }, "has revision 9, but the index lists revision 1"},
		{"broken index", func(m *Memory) { m.Put(catalog.Index, "x: y") }, "problem: bluegreen.index"},
		{"no index", func(m *Memory) { m.Put(catalog.Index, "") }, "there is no index"},
		{"agent from its file", func(m *Memory) {
			r := report("a", "order", sdk.Blue, 1, sdk.ChannelReport{})
			r.Origin, r.Problems = sdk.FromFile, []message.Message{message.Text("channel x: gone")}
			m.PutAgent(r)
		}, "follows rules from file"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			memory := NewMemory()
			s := New(memory)
			ok(s)
			tt.spoil(memory)
			found, err := s.Lint(t.Context())
			if err != nil || !strings.Contains(fmt.Sprint(found), tt.want) {
				t.Errorf("got %v, %v, want %q", found, err, tt.want)
			}
		})
	}
	s := New(NewMemory())
	ok(s)
	if found, err := s.Lint(t.Context()); err != nil || strings.Contains(fmt.Sprint(found), "billing and checkout") {
		t.Errorf("got %v, %v, want no finding for a service in two idle channels", found, err)
	}
	if found := LintDocument("nonsense: 1"); len(found) != 1 {
		t.Errorf("got %v", found)
	}
}

// A repair does not take out a colour that is in according to the processes' rules, unless
// forced.
func TestRepairDoesNotTakeOutServingColor(t *testing.T) {
	memory := NewMemory()
	s := New(memory)
	old := channel(share(0, 1), stages(sdk.Out, sdk.Full))
	now := channel(share(1, 1), stages(sdk.Full, sdk.Full))
	now.Revision = 9
	for _, ch := range []*sdk.Channel{old, now} {
		text, _ := memory.Load(t.Context(), sdk.ChannelDataID("checkout"))
		if _, err := s.publishChannel(t.Context(), ch, text, message.Text("test")); err != nil {
			t.Fatal(err)
		}
	}
	text, _ := old.Document()
	memory.Put(sdk.ChannelDataID("checkout"), text) // as after a restore
	_, err := s.Repair(t.Context(), "checkout")
	if e := mustFail[*transition.RuleError](t, err, "would disable colour blue, which serves traffic in the newer revision 9"); e.Rule != transition.RuleS2 {
		t.Errorf("got rule %s, want S2", e.Rule)
	}
	doc, err := s.With(WithForce(true)).Repair(t.Context(), "checkout")
	if err != nil || doc.Revision != 10 || doc.Stage.Blue != sdk.Out {
		t.Errorf("got %+v, %v", doc.Channel, err)
	}
}

func TestChangesOfADocumentDoNotReachLaterReaders(t *testing.T) {
	s := New(NewMemory())
	if _, err := s.Create(t.Context(), "checkout", []string{"order"}); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		doc, err := s.Document(t.Context(), "checkout")
		if err != nil || doc.Services[0] != "order" {
			t.Fatalf("got %+v, %v; want the service order", doc, err)
		}
		doc.Services[0] = "changed"
	}
}
