package status

import (
	"context"
	"fmt"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/messagetest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// newBackend returns a backend with the active channel checkout at revision 3, the history of its
// revisions, and the idle channel shop.
func newBackend(t *testing.T) *store.Memory {
	t.Helper()
	memory := store.NewMemory()
	put := func(dataID string, document any) {
		text, err := sdk.Render(document)
		if err != nil {
			t.Fatal(err)
		}
		memory.Put(dataID, text)
	}
	var entries []documents.Entry
	for revision := range int64(3) {
		text := renderChannelDocument(t, "checkout", "order", revision+1, sdk.Active)
		entries = append(entries, documents.Entry{Revision: revision + 1, Document: text})
		memory.Put(sdk.ChannelDataID("checkout"), text)
	}
	put(catalog.History+"checkout", map[string]any{"channel": "checkout", "entries": entries})
	memory.Put(sdk.ChannelDataID("shop"), renderChannelDocument(t, "shop", "cart", 1, sdk.Idle))
	put(catalog.Index, sdk.Index{
		APIVersion: sdk.APIVersion, Revision: 4, Channels: map[string]int64{"checkout": 3, "shop": 1}, Owners: map[string]string{"order": "checkout"},
	})
	return memory
}

func renderChannelDocument(t *testing.T, name, service string, revision int64, state sdk.State) string {
	t.Helper()
	ch := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: name, Revision: revision, State: state, Services: []string{service},
		Share: sdk.Both(1), Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	}
	text, err := ch.Document()
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// An explanation uses the rules that the caller has. If they are unknown, it says that it uses the
// published ones.
func TestExplanationUsesRevisionOfCaller(t *testing.T) {
	at := func(revision int64) []sdk.ChannelReport {
		return []sdk.ChannelReport{{Channel: "checkout", Revision: revision}}
	}
	for _, tt := range []struct {
		name     string
		has      []sdk.ChannelReport
		forget   bool // the history is lost
		behind   []string
		revision int64 // of the rules in the explanation
	}{
		{"up to date", at(3), false, nil, 3},
		{"behind", at(2), false, []string{"checkout (has revision 2; the published revision is 3)"}, 2},
		{"behind, not in the history", at(2), true, []string{"checkout (has revision 2, which is no longer in the history; explained with the published revision 3)"}, 3},
		{"has not reported the active channel", nil, false, []string{"checkout (reports no revision; explained with the published revision 3)"}, 3},
	} {
		t.Run(tt.name, func(t *testing.T) {
			memory := newBackend(t)
			if tt.forget {
				memory.Put(catalog.History+"checkout", "")
			}
			memory.PutAgent(sdk.Report{Identity: sdk.Identity{Service: "gateway", Boot: "b"}, Channels: tt.has})
			x := Explainer{Store: store.New(memory), Instances: func(context.Context, string) ([]Instance, error) { return nil, nil }}
			all, err := x.Explain(t.Context(), Question{From: "gateway", To: "order"})
			if err != nil {
				t.Fatal(err)
			}
			if e := all[0]; fmt.Sprint(e.Behind) != fmt.Sprint(tt.behind) || len(e.Active) != 1 || e.Active[0].Revision != tt.revision {
				t.Errorf("behind: %q, active: %+v; want %q and revision %d", e.Behind, e.Active, tt.behind, tt.revision)
			}
			messagetest.WantChinese(t, message.Join(append(all[0].Behind, all[0].CarriedBy)...), "的新请求计算")
		})
	}
}
