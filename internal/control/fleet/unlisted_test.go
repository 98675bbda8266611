package fleet

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/registry/presence"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestColourThatCallersReachIsNotDown(t *testing.T) {
	for name, c := range map[string]struct {
		section   string
		hasReport bool
		want      []BlockerKind
		state     Presence
	}{
		"reached":          {`["payment/green"]`, false, []BlockerKind{KindUnlisted, KindUnlisted}, Unknown},
		"not reached":      {`[]`, false, []BlockerKind{KindDown, KindShort}, Down},
		"another colour":   {`["payment/blue"]`, false, []BlockerKind{KindDown, KindShort}, Down},
		"damaged section":  {`{"payment/green": 1}`, false, []BlockerKind{KindDown, KindShort}, Down},
		"it reports again": {`["payment/green"]`, true, nil, Running},
	} {
		var none sdk.ChannelReport
		reports := []sdk.Report{report("a", "order", sdk.Green, 1, none), report("b", "order", sdk.Blue, 2, none), report("c", "payment", sdk.Blue, 3, none)}
		reports[0].Sections = map[string][]json.RawMessage{presence.Section: {json.RawMessage(c.section)}}
		if c.hasReport {
			reports = append(reports, report("d", "payment", sdk.Green, 4, none))
		}
		r, ch, now, one := NewRoster(), channel(), time.Unix(1_800_000_000, 0), func(string, sdk.Color) int { return 1 }
		r.Observe(now, reports)
		var got []BlockerKind
		for _, b := range slices.Concat(r.DownServiceBlockers(ch, sdk.Green, one), r.UnlistedServiceBlockers(ch, sdk.Green), r.TooFewProcessesBlockers(ch, one)) {
			got = append(got, b.Kind)
		}
		if state := r.View(ch, time.Time{}, now).Service("payment", sdk.Green).Presence; !slices.Equal(got, c.want) || state != c.state {
			t.Errorf("%s: got %v and %v, want %v and %v", name, got, state, c.want, c.state)
		}
	}
}

func TestColourThatOneCallerAvoidsIsDown(t *testing.T) {
	for _, sections := range [][2]string{{presence.Section, presence.FailingSection}, {presence.FailingSection, presence.Section}} {
		var none sdk.ChannelReport
		reports := []sdk.Report{report("a", "order", sdk.Green, 1, none), report("b", "order", sdk.Blue, 2, none), report("c", "payment", sdk.Blue, 3, none)}
		reaches := Reaches{}
		for i, name := range sections {
			reports[i].Sections = map[string][]json.RawMessage{name: {json.RawMessage(`["payment/green"]`)}}
			reaches.Add(&reports[i])
		}
		r, ch := NewRoster(), channel()
		r.Observe(time.Unix(1_800_000_000, 0), reports)
		got := Summarize(slices.Concat(r.DownServiceBlockers(ch, sdk.Green, func(string, sdk.Color) int { return 1 }), r.UnlistedServiceBlockers(ch, sdk.Green)))
		const want = "payment/green down has no process in Nacos, and nearly all calls to its processes fail; only colour blue serves this service"
		if got != want || reaches["payment/green"] != Avoided {
			t.Errorf("%q: got %q and %v, want %q and an avoided colour", sections, got, reaches, want)
		}
		if missed := servicesMissedByCallers(ch, sdk.Green, reports); !slices.Equal(missed, []string{"payment"}) {
			t.Errorf("%q: got the missed services %q, want payment", sections, missed)
		}
	}
}

func TestBypassNeedsAReasonAndFarMoreCalls(t *testing.T) {
	const bypassed = "payment/green bypassed by its callers, which reach no working instance of it: blue got 70 of the last 100 calls, although its share is 5 %"
	for name, c := range map[string]struct {
		blind       sdk.Blocker
		share       int
		blue, green int64
		age         outcome.Slot
		want        string
	}{
		"no instance":           {wiretext.NoInstance.New("payment/green"), 5, 70, 30, 0, bypassed},
		"a report of 0.10.0":    {message.Text("payment/green has no ready connection"), 5, 70, 30, 0, bypassed},
		"other words":           {wiretext.NoInstance.With("no green payment", []message.Message{message.Text("payment/green")}), 5, 70, 30, 0, bypassed},
		"another code":          {wiretext.WorkerNotStopped.New("payment/green"), 5, 70, 30, 0, ""},
		"gray rules":            {sdk.Blocker{}, 5, 70, 30, 0, ""},
		"new code is missed":    {wiretext.NoInstance.New("payment/blue"), 5, 70, 30, 0, ""},
		"a few calls":           {wiretext.NoInstance.New("payment/green"), 5, 9, 0, 0, ""},
		"a little more":         {wiretext.NoInstance.New("payment/green"), 50, 600, 400, 0, ""},
		"long ago":              {wiretext.NoInstance.New("payment/green"), 5, 70, 30, 3, ""},
		"old code has no share": {wiretext.NoInstance.New("payment/green"), 100, 100, 0, 0, ""},
	} {
		now, ch := time.Unix(1_800_000_000, 0), channel()
		ch.Share = sdk.PerColor[int]{Blue: c.share, Green: 100 - c.share}
		h, slot := outcome.History{CompleteUntil: now}, outcome.SlotOf(now)-c.age
		for color, calls := range map[sdk.Color]int64{sdk.Blue: c.blue, sdk.Green: c.green} {
			if key := (outcome.Key{Kind: outcome.Attempt, Color: outcome.Color(color), Name: "payment"}); calls > 0 {
				h.Streams = append(h.Streams, outcome.Stream{Key: key, Intervals: []outcome.Interval{{From: slot, To: slot + 1, Ended: calls}}})
			}
		}
		caller := report("a", "order", sdk.Green, 1, sdk.ChannelReport{Blind: []sdk.Blocker{c.blind}, Outcomes: h.Text()})
		if got := Summarize(BypassedServiceBlockers(ch, []sdk.Report{caller})); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
