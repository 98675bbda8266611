package store

import (
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// historyOf returns an entry for each character: i is idle, o has blue out, and a digit is the share of blue.
func historyOf(t *testing.T, steps string) (entries []documents.Entry) {
	for i, step := range steps {
		ch := &sdk.Channel{
			APIVersion: sdk.APIVersion, Name: "shop", Revision: int64(i + 1), State: sdk.Active, Services: []string{"order"},
			Share: sdk.Both(1), Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
		}
		switch step {
		case 'i':
			ch.State = sdk.Idle
		case 'o':
			ch.Share.Blue, ch.Stage.Blue = 0, sdk.Out
		default:
			ch.Share.Blue = int(step - '0')
		}
		text, err := ch.Document()
		if err != nil {
			t.Fatal(err)
		}
		entries = append(entries, documents.Entry{Revision: ch.Revision, Document: text})
	}
	return entries
}

func TestOldEntriesAreArchivedExceptInAnEmergency(t *testing.T) {
	for name, tt := range map[string]struct {
		steps  string
		newest sdk.Channel
		want   []int64
	}{
		"a ramp":           {"i12345", sdk.Channel{State: sdk.Active}, []int64{1, 2, 3}},
		"between releases": {"1234i", sdk.Channel{State: sdk.Idle}, []int64{1, 2}},
		"a short history":  {"i1", sdk.Channel{State: sdk.Active}, nil},
		"a zero":           {"i12340", sdk.Channel{State: sdk.Active, Zero: &sdk.Zero{Color: sdk.Blue}}, nil},
		"an abort":         {"i12340", sdk.Channel{State: sdk.Active, Drains: sdk.PerColor[sdk.Drain]{Blue: sdk.Drain{Deadline: time.Unix(1, 0)}}}, nil},
	} {
		var got []int64
		for _, e := range selectArchivable(historyOf(t, tt.steps), &tt.newest) {
			got = append(got, e.Revision)
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: got revisions %v, want %v", name, got, tt.want)
		}
	}
}

func TestHistoryIsParsedOnce(t *testing.T) {
	var cache historyCache
	entries := historyOf(t, "i10oo0123")
	allocations := testing.AllocsPerRun(1, func() {
		for _, e := range entries {
			if ch, err := cache.parse(e); err != nil || ch.Revision != e.Revision {
				t.Fatalf("got %v and error %v, want revision %d", ch, err, e.Revision)
			}
		}
	})
	if int(allocations) > len(entries) {
		t.Errorf("got %v allocations for %d known entries, want at most one each", allocations, len(entries))
	}
}
