package certificate

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/internal/request/hop"
	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// processState is the real state of a process and its report.
type processState struct {
	report         sdk.Report
	earlierReport  sdk.Report // the report at the start of the quiet time
	existedEarlier bool       // the process existed at the start of the quiet time
	isReporting    bool
	mayDisappear   bool
}

// drawCluster draws a cluster and a document with blue out. Each process may have any fault, and the
// clocks differ by minutes.
func drawCluster(t *rapid.T, doc fleet.Document) []processState {
	var all []processState
	// A missing check shows only if its fault is the only one. So most clusters have few faults, and
	// these come from a uniform source: rapid prefers the ends of a range.
	faults := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "faults"), rapid.Uint64().Draw(t, "more faults")))
	oneIn := rapid.SampledFrom([]int{60, 10, 100}).Draw(t, "one fault in")
	for i := range rapid.IntRange(3, 6).Draw(t, "processes") {
		skew := time.Duration(rapid.Int64Range(-5*60, 5*60).Draw(t, "skew")) * time.Second
		wrong := func(what string) bool {
			if faults.IntN(oneIn) != 0 {
				return false
			}
			t.Logf("process %d: %s", i, what)
			return true
		}
		id := sdk.Identity{
			Service: rapid.SampledFrom([]string{"order", "payment", "gateway"}).Draw(t, "service"),
			Color:   rapid.SampledFrom([]sdk.Color{sdk.Blue, sdk.Green}).Draw(t, "color"),
			Host:    fmt.Sprint("h", i), Boot: fmt.Sprint("b", i), Start: time.Unix(1e9, 0).Add(skew),
		}
		if i < 2 && !wrong("other service") { // the services that take over
			id.Service, id.Color = []string{"order", "payment"}[i], sdk.Green
		}
		ch := sdk.ChannelReport{Channel: doc.Name, Revision: doc.Revision, Hash: doc.Hash, Converged: doc.Revision, Starts: sdk.Both[int64](7)}
		if wrong("stuck") {
			ch.Revision, ch.Converged = doc.Revision-1, doc.Revision-1
		}
		if wrong("blind") {
			ch.Converged, ch.Blind = doc.Revision-1, []sdk.Blocker{wiretext.NoInstance.New("order/green")}
		}
		if wrong("other document") {
			ch.Hash = "other"
		}
		tr := processState{existedEarlier: !wrong("new"), isReporting: !wrong("gone"), mayDisappear: wrong("excused")}
		tr.report = sdk.Report{Identity: id, Seq: 3, At: id.Start.Add(time.Hour), Origin: sdk.FromSource, Leaving: wrong("leaving")}
		for _, kind := range []string{sdk.KindMQ, sdk.KindJob} {
			if rapid.Bool().Draw(t, "declares "+kind) {
				tr.report.Caps = append(tr.report.Caps, kind)
				if !wrong("says nothing") {
					w := sdk.Work{Kind: kind, Name: "w", Drained: !wrong("not left"), Starts: 4, Revision: doc.Revision}
					if wrong("old rules") {
						w.Revision = doc.Revision - 1 - faults.Int64N(3) // the colour is out since the previous revision
					}
					if wrong("runs") {
						w.Running = 1
					}
					if wrong("not confirmed") {
						w.Pending = 2
					}
					ch.Work = append(ch.Work, w)
				}
			}
		}
		tr.earlierReport = tr.report
		was := ch
		was.Work = append([]sdk.Work(nil), ch.Work...)
		tr.earlierReport.Channels = []sdk.ChannelReport{was}
		if wrong("in flight") {
			ch.InFlight.Blue = 1
		}
		if wrong("started") {
			ch.Starts.Blue++
		}
		if len(ch.Work) > 0 && wrong("work started") {
			ch.Work[0].Starts++
		}
		ch.Starts.Green += 5 // work of the other colour is allowed
		tr.report.Channels = []sdk.ChannelReport{ch}
		all = append(all, tr)
	}
	return all
}

// mayCertifyAsDrained is a second implementation of the conditions for a certificate. It checks each
// process and does not use the roster.
func mayCertifyAsDrained(doc fleet.Document, out int64, all []processState) bool {
	ok, count := true, map[string]int{}
	for _, tr := range all {
		ch, id := tr.report.Channels[0], tr.report.Identity
		if !tr.isReporting {
			ok = ok && (tr.mayDisappear || tr.report.Leaving)
			continue
		}
		if id.Color == sdk.Green {
			count[id.Service]++
		}
		ok = ok && ch.Converged == doc.Revision && ch.Hash == doc.Hash && ch.InFlight.Blue == 0
		if id.Color != sdk.Blue || id.Service == "gateway" {
			continue
		}
		ok = ok && tr.existedEarlier && ch.Starts.Blue == tr.earlierReport.Channels[0].Starts.Blue
		reported := map[string]bool{}
		for i, w := range ch.Work {
			reported[w.Kind] = true
			ok = ok && w.Drained && w.Running == 0 && w.Pending == 0 && w.Revision >= out && w.Starts == tr.earlierReport.Channels[0].Work[i].Starts
		}
		for _, kind := range tr.report.Caps {
			ok = ok && reported[kind]
		}
	}
	return ok && count["order"] > 0 && count["payment"] > 0
}

// findBlockers returns the blockers that the roster finds in the cluster.
func findBlockers(doc fleet.Document, out int64, all []processState) []fleet.Blocker {
	r := fleet.NewRoster()
	var first, second []sdk.Report
	for _, tr := range all {
		if tr.existedEarlier || !tr.isReporting { // processes that are gone now have reported before
			first = append(first, tr.earlierReport)
		}
		if tr.isReporting {
			second = append(second, tr.report)
		}
	}
	now := time.Unix(2e9, 0) // far from the clock of every process
	r.Observe(now, first)
	before := CollectStartCounts(r, doc.Name, sdk.Blue, fleet.MatchColor(doc.Channel, sdk.Blue))
	r.Observe(now.Add(time.Second), second)
	excused := map[string]bool{}
	for _, tr := range all {
		excused[tr.report.Identity.Boot] = tr.mayDisappear
	}
	r.AllowToDisappear(func(id sdk.Identity) bool { return excused[id.Boot] })
	return Check(r, doc, sdk.Blue, out, before, func(string, sdk.Color) int { return 1 })
}

// channelWithBlueAt returns an active channel with green full and blue at the given stage.
func channelWithBlueAt(blue sdk.Stage) *sdk.Channel {
	ch := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "checkout", Revision: 9, State: sdk.Active, WhenEmpty: sdk.UseOther,
		Services: []string{"order", "payment"}, Share: sdk.PerColor[int]{Green: 1}, Stage: sdk.Both(sdk.Full),
	}
	ch.Stage.Blue = blue
	return ch
}

func docWithBlueOut() (doc fleet.Document, out int64) {
	return fleet.Document{Channel: channelWithBlueAt(sdk.Out), Hash: "aa"}, 8
}

// A certificate is given if and only if every process allows it.
func TestCheckPassesOnlyIfEveryProcessIsDrained(t *testing.T) {
	doc, out := docWithBlueOut()
	given := 0
	property.Check(t, func(t *rapid.T) {
		all := drawCluster(t, doc)
		blockers := findBlockers(doc, out, all)
		may := mayCertifyAsDrained(doc, out, all)
		if may != (len(blockers) == 0) {
			t.Fatalf("may be certified: %v; the judgement: %v", may, blockers)
		}
		if may {
			given++
		}
	})
	if given == 0 {
		t.Error("no cluster was certified: the test shows nothing")
	}
}

// Each fault alone blocks the certificate, and the blocker names the process.
func TestEachFaultBlocksAndNamesItsProcess(t *testing.T) {
	doc, out := docWithBlueOut()
	sound := func() []processState {
		var all []processState
		for i, svc := range []string{"order", "order", "payment", "gateway"} {
			color := sdk.Green
			if i == 0 {
				color = sdk.Blue
			}
			id := sdk.Identity{Service: svc, Color: color, Host: fmt.Sprint("h", i), Boot: fmt.Sprint("b", i)}
			ch := sdk.ChannelReport{Channel: doc.Name, Revision: doc.Revision, Hash: doc.Hash, Converged: doc.Revision}
			rep := sdk.Report{Identity: id, Seq: 3, Origin: sdk.FromSource, Channels: []sdk.ChannelReport{ch}}
			all = append(all, processState{report: rep, earlierReport: rep, existedEarlier: true, isReporting: true})
		}
		return all
	}
	own := func(all []processState) *sdk.ChannelReport {
		all[0].report.Channels = append([]sdk.ChannelReport(nil), all[0].report.Channels...)
		return &all[0].report.Channels[0]
	}
	work := func(w sdk.Work) func([]processState) {
		return func(all []processState) {
			w.Kind = sdk.KindJob
			own(all).Work = []sdk.Work{w}
		}
	}
	tests := []struct {
		name  string
		spoil func(all []processState)
		boot  string
		want  fleet.BlockerKind // "": no blocker
	}{
		{"no fault", func([]processState) {}, "", ""},
		{"a request in flight", func(all []processState) { own(all).InFlight.Blue = 1 }, "b0", fleet.KindBusy},
		{"a start", func(all []processState) { own(all).Starts.Blue = 1 }, "b0", KindStarted},
		{"a new process", func(all []processState) { all[0].existedEarlier = false }, "b0", KindStarted},
		{"a caller at an old revision", func(all []processState) {
			all[3].report.Channels = []sdk.ChannelReport{{Channel: doc.Name, Revision: 8, Converged: 8}}
		}, "b3", fleet.KindBehind},
		{"an own process at an old revision", func(all []processState) { own(all).Revision, own(all).Converged = 8, 8 }, "b0", fleet.KindBehind},
		{"a caller that is gone", func(all []processState) { all[3].isReporting = false }, "b3", fleet.KindMissing},
		{"an own process that is gone", func(all []processState) { all[0].isReporting = false }, "b0", fleet.KindMissing},
		{"a job that is drained", work(sdk.Work{Drained: true, Starts: 0, Revision: 8}), "", ""},
		{"a job that runs", work(sdk.Work{Drained: true, Running: 1, Revision: 8}), "b0", KindUndrained},
		{"a job with a pending claim", work(sdk.Work{Drained: true, Pending: 1, Revision: 8}), "b0", KindUndrained},
		{"a job whose gate is open", work(sdk.Work{Revision: 8}), "b0", KindUndrained},
		{"a job at an old revision", work(sdk.Work{Drained: true, Revision: 7}), "b0", KindUndrained},
		{"a job that has started", work(sdk.Work{Drained: true, Starts: 1, Revision: 8}), "b0", KindStarted},
		{"jobs without a reported state", func(all []processState) { all[0].report.Caps = []string{"rpc", sdk.KindJob} }, "b0", KindSilent},
		{"the other colour's jobs", func(all []processState) {
			all[1].report.Caps = []string{sdk.KindJob}
			all[1].report.Channels = []sdk.ChannelReport{all[1].report.Channels[0]}
			all[1].report.Channels[0].Work = []sdk.Work{{Kind: sdk.KindJob, Running: 3}}
		}, "", ""},
	}
	for _, tt := range tests {
		all := sound()
		tt.spoil(all)
		blockers := findBlockers(doc, out, all)
		switch {
		case tt.want == "" && len(blockers) > 0:
			t.Errorf("%s: got %v, want nothing", tt.name, blockers)
		case tt.want != "" && (len(blockers) != 1 || blockers[0].Kind != tt.want || blockers[0].Boot != tt.boot):
			t.Errorf("%s: got %v, want %s of %s alone", tt.name, blockers, tt.want, tt.boot)
		}
	}
}

// Instances in the registry need processes that report.
func TestRegisteredInstanceWithoutReportBlocks(t *testing.T) {
	out, _ := docWithBlueOut()
	in := channelWithBlueAt(sdk.Full)
	rep := func(caps ...string) sdk.Report {
		return sdk.Report{Identity: sdk.Identity{Service: "order", Color: sdk.Blue, Boot: "b"}, Caps: caps}
	}
	tests := []struct {
		name  string
		ch    *sdk.Channel
		rep   sdk.Report
		hosts int
		want  bool
	}{
		{"as many instances as reports", in, rep("rpc"), 1, false},
		{"one more in the registry", in, rep("rpc"), 2, true},
		{"external instances", in, rep("guard"), 9, false},
		{"empty registry", in, rep("rpc"), 0, false},
		{"out, and none enabled", out.Channel, rep("rpc"), 0, false},
		{"out, and still enabled", out.Channel, rep("rpc"), 1, true},
		{"external instance is out but still enabled", out.Channel, rep("guard"), 1, true},
	}
	for _, tt := range tests {
		r := fleet.NewRoster()
		r.Observe(time.Unix(1, 0), []sdk.Report{tt.rep})
		r.SetRegisteredHosts(map[string]int{"order/blue": tt.hosts})
		if got := UnreportedInstanceBlockers(r, tt.ch, sdk.Blue); (len(got) > 0) != tt.want {
			t.Errorf("%s: got %v", tt.name, got)
		}
	}
}

func TestStrayRequestsRevokeUnlessAnEntryPassesThemOn(t *testing.T) {
	ch, one := channelWithBlueAt(sdk.Out), sdk.PerColor[int64]{Blue: 1}
	for part, want := range map[string]int{"rpc": 1, hop.EntrySection: 0} {
		report := sdk.Report{
			Identity: sdk.Identity{Service: ch.Services[0], Color: sdk.Blue}, Caps: []string{part},
			Channels: []sdk.ChannelReport{{Channel: ch.Name, Starts: one, StrayStarts: one, InFlight: one, StrayInFlight: one}},
		}
		if got := FindRevocationReasons(ch, sdk.Blue, nil, []sdk.Report{report}); len(got) != want {
			t.Errorf("%s: got %v, want %d reasons", part, got, want)
		}
	}
}

func TestBlockerNamesAPossibleHealthCheck(t *testing.T) {
	ch := channelWithBlueAt(sdk.Out)
	report := sdk.Report{
		Identity: sdk.Identity{Service: ch.Services[0], Color: sdk.Blue},
		Channels: []sdk.ChannelReport{{Channel: ch.Name, Starts: sdk.PerColor[int64]{Blue: 1}}},
		Sections: map[string][]json.RawMessage{"arrivals": {[]byte(`{"request": "GET /ping", "sender": "10.0.0.9", "agent": "Zabbix"}`)}},
	}
	const want = `"GET /ping" from 10.0.0.9 ("Zabbix"). The log of the process has its path. If that is a health check, add it to BLUE_GREEN_HEALTH_CHECKS`
	if got := fmt.Sprint(FindRevocationReasons(ch, sdk.Blue, nil, []sdk.Report{report})); !strings.Contains(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestBlockerNamesTheMethodAndTheSender(t *testing.T) {
	ch := channelWithBlueAt(sdk.Out)
	reports := []sdk.Report{{Identity: sdk.Identity{Service: "admin"}, Address: "10.0.0.9"}, {
		Identity: sdk.Identity{Service: ch.Services[0], Color: sdk.Blue},
		Channels: []sdk.ChannelReport{{Channel: ch.Name, Starts: sdk.PerColor[int64]{Blue: 1}}},
		Sections: map[string][]json.RawMessage{"arrivals": {[]byte(`{"request": "/shop.Stock/Take", "sender": "10.0.0.9", "rpc": true}`)}},
	}}
	const want = `the last call was "/shop.Stock/Take" from 10.0.0.9 (host of admin)`
	if got := fmt.Sprint(FindRevocationReasons(ch, sdk.Blue, nil, reports)); !strings.Contains(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
}
