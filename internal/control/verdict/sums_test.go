package verdict

import (
	"math"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/cause"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// reportWithKind returns a report of order with 100 requests of which 10 have failed, and 7 bad counts of a kind among them.
func reportWithKind(s *shop, kind outcome.Kind) []sdk.Report {
	slot, name := outcome.SlotOf(s.Now)-1, ""
	if kind.Among() == outcome.Attempt {
		name = "payment"
	}
	stream := func(k outcome.Kind, ended, failed int64) outcome.Stream {
		in := outcome.Interval{From: slot, To: slot + 1, Ended: ended, Failed: failed}
		return outcome.Stream{Kind: k, Color: outcome.Color(blue), Name: name, Intervals: []outcome.Interval{in}}
	}
	h := outcome.History{CompleteUntil: s.Now, CountsDelivery: true, LaterScopes: outcome.FullScope - outcome.WithDelivery}
	h.Streams = []outcome.Stream{stream(kind.Among(), 100, 10), stream(kind, 7, 7)}
	of := sdk.ChannelReport{Channel: s.Channel.Name, Outcomes: h.Text()}
	return []sdk.Report{{Identity: sdk.Identity{Service: "order", Color: blue}, Channels: []sdk.ChannelReport{of}}}
}

// The test covers a new kind as soon as it has a meaning.
func TestAllReadersAddEachKindAlike(t *testing.T) {
	for kind := outcome.Call; kind.Among() <= outcome.Log; kind++ {
		if kind == outcome.Log || kind == outcome.Job { // they have no baseline
			continue
		}
		s := newShop(1)
		reports := reportWithKind(s, kind)
		check := func(reader string, scope outcome.Scope, ended, failed int64) {
			want := kind.Effect(outcome.Counts{Ended: 7, Failed: 7}, scope)
			if ended != 100+want.Ended || failed != 10+want.Failed {
				t.Errorf("kind %d, %s: got %d failures in %d requests, want %d in %d", kind, reader, failed, ended, 10+want.Failed, 100+want.Ended)
			}
		}
		table := counts.Read(s.Channel.Name, reports)
		level := baseline.Sum(s.Channel, table, s.Now).Sample(time.Time{}, blue).Users()
		if kind == outcome.Saved { // users have not met these failures, and only the baseline is about users
			level.Failed += 7
		}
		check("the baseline", outcome.WithDelivery, level.Ended, level.Failed)

		traffic := ReadTraffic(s.Channel, reports, s.Now)
		load := traffic.LoadAt("order", traffic.Until).Blue
		if kind.Among() == outcome.Attempt {
			load = traffic.Calls()[[2]string{"order", "payment"}].Blue
			found := cause.Find(table, blue, cause.Suspect{Service: "payment", HasBadResults: true})
			check("the cause", outcome.FullScope, found.All.Blue, found.Bad.Blue)
		}
		ended := load.Rate * outcome.SlotLength.Seconds()
		check("the verdict's sums", outcome.FullScope, int64(math.Round(ended)), int64(math.Round(ended*load.Failed)))
	}
}
