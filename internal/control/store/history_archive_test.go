package store

import (
	"slices"
	"testing"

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

func TestSelectArchivableKeepsWhatDecisionsNeed(t *testing.T) {
	var cache historyCache // the cases have other documents under the same revisions
	for _, tt := range []struct {
		name, steps string
		converged   int64
		want        []int64
	}{
		{"a ramp", "i12345", 5, []int64{1, 3, 4}},
		{"a process is behind", "i12345", 3, []int64{1}},
		{"no reports", "i12345", 0, nil},
		{"probes follow the last change", "i123444", 6, []int64{1, 3}},
		{"a colour was out", "i10oo0123", 8, []int64{1, 3, 5, 7}},
		{"the next release", "1o1i123", 6, []int64{1, 2, 3, 4}},
		{"between releases", "1234i", 4, nil},
	} {
		var got []int64
		for _, e := range selectArchivable(historyOf(t, tt.steps), tt.converged, cache.parse) {
			got = append(got, e.Revision)
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: got revisions %v, want %v", tt.name, got, tt.want)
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
