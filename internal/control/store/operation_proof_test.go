package store

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestFirstServingRevisionStopsAtGapOrOutStage(t *testing.T) {
	var entries []documents.Entry
	for i, green := range []sdk.Stage{sdk.Full, sdk.Out, sdk.Registered, sdk.Full, sdk.Full} {
		ch := &sdk.Channel{
			APIVersion: sdk.APIVersion, Name: "checkout", State: sdk.Active, WhenEmpty: sdk.UseOther, Services: []string{"order"},
			Share: sdk.PerColor[int]{Blue: 1}, Stage: sdk.Both(sdk.Full).With(sdk.Green, green),
		}
		ch.Revision = int64(i + 1)
		text, err := ch.Document()
		if err != nil {
			t.Fatal(err)
		}
		entries = append(entries, documents.Entry{Revision: ch.Revision, Document: text})
	}
	doc := func(i int) Doc {
		ch, err := entries[i-1].Channel()
		if err != nil {
			t.Fatal(err)
		}
		return Doc{Channel: ch}
	}
	gap := append(append([]documents.Entry{}, entries[:3]...), entries[4])
	tests := []struct {
		name    string
		entries []documents.Entry
		doc     Doc
		color   sdk.Color
		want    int64
	}{
		{"from the start", entries, doc(5), sdk.Blue, 1},
		{"since it came back", entries, doc(5), sdk.Green, 3},
		{"out", entries, doc(2), sdk.Green, 0},
		{"before it left", entries, doc(1), sdk.Green, 1},
		{"a gap in the history ends it", gap, doc(5), sdk.Green, 5},
		{"no history", nil, doc(5), sdk.Green, 5},
	}
	for _, tt := range tests {
		if got := firstServingRevision(tt.entries, tt.doc, tt.color, documents.Entry.Channel); got != tt.want {
			t.Errorf("%s: got %d, want %d", tt.name, got, tt.want)
		}
	}
}
