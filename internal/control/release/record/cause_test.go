package record

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestSampledTracesLinkToTheViewer(t *testing.T) {
	text := planHead + "deploy: {manual: true}\ntraceURL: https://traces.example/{traceId}\n"
	p, err := plan.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	key := outcome.Key{Color: outcome.Color(sdk.Blue), Name: "Place"}
	totals := outcome.Totals{
		Operations: []outcome.Operation{{Key: key, Marks: []outcome.MarkTally{
			{Kind: outcome.Ended, Earlier: 100, Recent: 20},
			{Kind: outcome.Failed, Recent: 20},
		}}},
		Examples: []outcome.ExampleSet{{Key: key, Result: outcome.ResultMark("500", true), Examples: []outcome.Example{
			{Trace: outcome.Trace{ID: [16]byte{1}, State: outcome.Unsampled}}, {Trace: outcome.Trace{ID: [16]byte{2}, State: outcome.Sampled}},
		}}},
	}
	rec := Begun(p, text, "")
	reports := []sdk.Report{{Identity: sdk.Identity{Service: "order"}, Channels: []sdk.ChannelReport{{Channel: rec.Channel, Totals: totals.Text()}}}}
	rec.recordCause(counts.Read(rec.Channel, reports), nil)
	rec.CompleteCause(nil) // the process has crashed
	stored, err := rec.Render()
	if err == nil {
		rec, err = Parse(rec.Channel, stored)
	}
	if err != nil {
		t.Fatal(err)
	}
	want := "https://traces.example/02" + strings.Repeat("0", 30)
	if c := rec.Facts.Cause; c == nil || len(c.Examples) != 2 || c.Examples[0].Link != want || c.Examples[1].Link != "" {
		t.Errorf("got %+v, want the link %s only for the sampled trace", c, want)
	}
}
