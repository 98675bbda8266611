package preview

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const shopPlan = `apiVersion: bluegreen/v1
channel: checkout
release: r1
first: blue
drain: {steps: [25], hold: 30s}
deploy: {command: none, warm: 10s}
ramp: {steps: [1, 50], hold: 1m}
verify: {manual: true}
balance: {steps: [25], hold: 10s}
`

// noTraffic is the traffic at which the runner adds nothing to a plan.
var noTraffic = map[string]float64{}

func mustParsePlan(t *testing.T, text string) *plan.Plan {
	t.Helper()
	p, err := plan.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func newCheckoutChannel(key string) *sdk.Channel {
	ch := newIdleChannel(&plan.Plan{Channel: "checkout"}, []string{"order", "payment"})
	ch.Key = key
	return ch
}

// Documents returns the documents that a release publishes. Each may follow the previous one.
func TestDocumentsListsEveryPublishOfRelease(t *testing.T) {
	docs, err := documents(newCheckoutChannel(""), mustParsePlan(t, shopPlan))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, d := range docs {
		line := d.Step.String() + " " + d.Channel.Stage.Blue.String() + "/" + d.Channel.Stage.Green.String()
		if d.Silent {
			line += " silent"
		}
		got = append(got, line)
	}
	want := `activate full/full
share blue=1 green=3 full/full
close blue full/full
close blue registered/full
close blue out/full silent
open blue registered/full
share blue=1 green=99 consuming/full
share blue=1 green=1 consuming/full
share blue=1 green=0 consuming/full
promote blue full/full
close green full/registered
close green full/out silent
open green full/registered
share blue=3 green=1 full/consuming
share blue=1 green=1 full/consuming
finish full/full
finish full/full`
	if text := strings.Join(got, "\n"); text != want {
		t.Errorf("got\n%s\nwant\n%s", text, want)
	}
}

func TestForecastEstimatesDurationsAndWaits(t *testing.T) {
	e := newEstate(newCheckoutChannel(""), slices.Concat(
		newReports("order", sdk.Blue, sdk.Blue, sdk.Blue, sdk.Green, sdk.Green, sdk.Green),
		newReports("payment", sdk.Blue, sdk.Blue, sdk.Blue, sdk.Green, sdk.Green),
	)...)
	e.Jitter, e.Traffic = 5*time.Second, noTraffic
	f, err := lookAt(mustParsePlan(t, shopPlan), e)
	if err != nil {
		t.Fatal(err)
	}
	// hold 30 s, twice close 4 s and warm 10 s, holds of 2 m and 10 s
	if want := 30*time.Second + 2*14*time.Second + 2*time.Minute + 10*time.Second; f.AtLeast != want {
		t.Errorf("at least %s, want %s", f.AtLeast, want)
	}
	if f.FirstOut != 34*time.Second || f.People != 1 || f.Documents != 17 {
		t.Errorf("got %s, %d people, %d documents", f.FirstOut, f.People, f.Documents)
	}
	if got := f.Steps[2].WaitsFor; got.String() != "all processes have applied the rules; nothing is in flight for 4s; no request starts for 10s, if some callers do not report" {
		t.Errorf("%s waits for %q", f.Steps[2].Step, got)
	}
	accepts := func(p *plan.Plan) string {
		t.Helper()
		f, err := lookAt(p, e)
		if err != nil {
			t.Fatal(err)
		}
		i := slices.IndexFunc(f.Steps, func(s Foreseen) bool { return s.Kind == plan.Person })
		return f.Steps[i].WaitsFor.String()
	}
	if got := accepts(mustParsePlan(t, shopPlan)); got != "an operator accepts blue" {
		t.Errorf("a manual acceptance waits for %q", got)
	}
	if got := accepts(mustParsePlan(t, strings.Replace(shopPlan, "manual: true", "hold: 5m", 1))); got != "" {
		t.Errorf("an acceptance by time waits for %q, want nothing but its hold", got)
	}
	writes := 0
	for _, s := range f.Steps {
		writes += s.Writes
	}
	if f.Likely != timeline.Preview(mustParsePlan(t, shopPlan), timeline.Input{}).Left || writes != 11 {
		t.Errorf("likely %s, %d writes", f.Likely, writes)
	}
	slow := mustParsePlan(t, shopPlan+"jitter: 20s\n")
	if f, err := lookAt(slow, e); err != nil || f.Likely != timeline.Preview(slow, timeline.Input{}).Left {
		t.Errorf("with a jitter of its own: likely %s, %v", f.Likely, err)
	}
	docs, err := documents(e.Channel(), slow)
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range docs {
		if want := sdk.Duration(20 * time.Second); d.Channel.IsActive() && d.Channel.Release.Jitter != want {
			t.Errorf("revision %d has a jitter of %v", d.Channel.Revision, d.Channel.Release.Jitter)
		}
	}
	if got := formatRisks(f.Risks); !strings.Contains(got, "while blue is drained, 2 green processes of payment do the work of 5: each gets 2.5 times") {
		t.Errorf("got risks\n%s", got)
	}
}

func formatRisks(risks []Risk) string {
	var lines []string
	for _, r := range risks {
		lines = append(lines, r.String())
	}
	return strings.Join(lines, "\n")
}

func TestForecastListsRisks(t *testing.T) {
	ch := newCheckoutChannel("")
	busy := newCheckoutChannel("")
	busy.State = sdk.Active
	twoOfEach := []sdk.Color{sdk.Blue, sdk.Blue, sdk.Green, sdk.Green}
	even := newEstate(ch, slices.Concat(newReports("order", twoOfEach...), newReports("payment", twoOfEach...))...)
	consumer := newReports("order", sdk.Blue)[0]
	consumer.Messages = sdk.Messages{Epoch: 1, Consumers: make([]sdk.Consumer, 1)}
	friday := time.Date(2026, 11, 20, 16, 58, 0, 0, time.UTC)
	tests := []struct {
		name, old, new string
		e              Estate
		want           string
	}{
		{"hold below the jitter", "hold: 1m", "hold: 2s", Estate{Jitter: 5 * time.Second}, "ramp.hold: 2s is shorter than the random delay"},
		{"no hold", "hold: 1m", "hold: 0s", Estate{}, "ramp.hold: the ramp has no pause between its steps"},
		{"no ramp", "ramp: {steps: [1, 50], hold: 1m}\n", "ramp: {steps: []}\n", Estate{}, "ramp.steps: the ramp has no steps"},
		{"nobody accepts", "verify: {manual: true}\n", "", Estate{Traffic: noTraffic}, "verify: there is no pause and no manual acceptance"},
		{"warm", "warm: 10s", "warm: 20m", Estate{}, "deploy.warm: the warm-up of 20m0s is not shorter than the timeout of 15m0s"},
		{"nothing to restart", "warm: 10s", "warm: 10s, batches: {alive: 2}", even, "deploy.batches: service order has 2 blue processes, and 2 must stay"},
		{"many batches", "warm: 10s", "warm: 8m, batches: {sizes: [1]}", even, "2 batches of order need at least 16m0s to warm up"},
		{"leak", "", "", Estate{}, "send up to 0.99% of their calls to blue"},
		{"rounded weights", "[1, 50]", "[0.1, 50]", Estate{}, `0.99% instead of 0.1% at step "share blue=1 green=999"`},
		{"many steps", "[1, 50]", "[1, 2, 3, 4, 5, 6, 7, 8, 9]", Estate{}, "the weights change 13 times"},
		{"services", "", "caps: {services: 1}\n", newEstate(ch), "caps.services: the channel has 2 services, but at most 1"},
		{"backlog", "", "", newEstate(ch, consumer), "blue gets the whole backlog"},
		{"active", "", "", newEstate(busy), "channel: a release is in progress"},
		{"strange replicas", "", "replicas: {ordre: 2}\n", newEstate(ch), "replicas.ordre: service ordre is not in the channel (order, payment)"},
		{"declared replicas", "", "replicas: {order/blue: 9}\n", even, "2 green processes of order do the work of 11"},
		{"nobody takes over", "", "", newEstate(ch, newReports("order", sdk.Blue)...), "no green process of service order sends reports"},
		{"neutral", "", "", newEstate(ch, newReports("order", sdk.Neutral, sdk.Neutral)...), "without a colour cannot be drained: order/neutral"},
		{"window closes", "", "caps: {windows: [{days: [fri], from: '09:00', to: '17:00'}]}\n", Estate{Now: friday, Traffic: noTraffic}, "caps.windows: the release takes at least 3m8s"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			source := shopPlan + tt.new
			if tt.old != "" {
				source = strings.Replace(shopPlan, tt.old, tt.new, 1)
			}
			f, err := lookAt(mustParsePlan(t, source), tt.e)
			if err != nil {
				t.Fatal(err)
			}
			if got := formatRisks(f.Risks); !strings.Contains(got, tt.want) {
				t.Errorf("want %q in\n%s", tt.want, got)
			}
		})
	}
	even.Jitter = time.Second
	f, err := lookAt(mustParsePlan(t, shopPlan), even)
	if err != nil || len(f.Risks) != 1 {
		t.Errorf("a sound plan has only what holds for all: %v\n%s", err, formatRisks(f.Risks))
	}
}

func TestForecastFindsNextTimeWindow(t *testing.T) {
	p := mustParsePlan(t, shopPlan+"caps: {windows: [{days: [mon], from: '09:00', to: '17:00'}]}\n")
	f, err := lookAt(p, Estate{Now: time.Date(2026, 11, 20, 16, 58, 30, 0, time.UTC)})
	if err != nil {
		t.Fatal(err)
	}
	if want := time.Date(2026, 11, 23, 9, 0, 0, 0, time.UTC); !f.Begins.Equal(want) || !f.Closes.Equal(want.Add(8*time.Hour)) {
		t.Errorf("begins %s, closes %s", f.Begins, f.Closes)
	}
}

// With the decision functions of the SDK, each request stays on its colour in every step and during
// every change. The split matches the plan.
func TestSimulatedRequestsStayOnOneColor(t *testing.T) {
	for _, key := range []string{"", "user-id"} {
		ch := newCheckoutChannel(key)
		traffic := Generate(ch, 7, 6_000, 1_000)
		out, err := Simulate(t.Context(), ch, mustParsePlan(t, shopPlan), traffic, Setting{})
		if err != nil {
			t.Fatal(err)
		}
		if out.Crossings != 0 || out.Requests != 6_000 || out.Users < 990 || len(out.Steps) != 17 {
			t.Errorf("key %q: got %d crossings of %d requests, %d users, %d steps", key, out.Crossings, out.Requests, out.Users, len(out.Steps))
		}
		for i, s := range out.Steps {
			if i == len(out.Steps)-1 {
				if s.Free != 6_000 {
					t.Errorf("idle: %+v", s)
				}
				continue
			}
			want := 100 * float64(s.Wanted.Blue) / float64(s.Wanted.Blue+s.Wanted.Green)
			if math.Abs(s.Percent(sdk.Blue)-want) > 3 || s.Late+s.Refused > 0 {
				t.Errorf("key %q, %s: blue has %.1f%%, want %.1f%%: %+v", key, s.Step, s.Percent(sdk.Blue), want, s)
			}
			if key != "" && s.Mixed > 0 {
				t.Errorf("%s: %d users are on both colours", s.Step, s.Mixed)
			}
		}
		if key != "" && out.Moved < 750 {
			t.Errorf("%d users moved; a release moves all who are not where everything goes", out.Moved)
		}
		if key == "" && out.Steps[0].Mixed < 750 {
			t.Errorf("without a key %d users are on both colours at 1:1", out.Steps[0].Mixed)
		}
	}
}

// The same seed gives the same outcome, and different seeds give different outcomes.
func TestSimulationIsDeterministic(t *testing.T) {
	run := func(seed uint64) string {
		ch := newCheckoutChannel("")
		out, err := Simulate(t.Context(), ch, mustParsePlan(t, shopPlan), Generate(ch, seed, 500, 50), Setting{})
		if err != nil {
			t.Fatal(err)
		}
		b, err := json.Marshal(out)
		if err != nil {
			t.Fatal(err)
		}
		return string(b)
	}
	first, again, other := run(1), run(1), run(2)
	if first != again || first == other {
		t.Error("the outcome does not follow the seed")
	}
}

// TestSimulateManyServices checks that a simulation does not compute repeated calls again for each
// service of a channel. The result is the same as with a separate computation of each call.
func TestSimulateManyServices(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), eventually.Limit)
	defer cancel()
	simulate := func(services, requests int, named bool) *Outcome {
		ch := newCheckoutChannel("")
		ch.Services = nil
		for i := range services {
			ch.Services = append(ch.Services, fmt.Sprintf("service-%d", i))
		}
		traffic := Generate(ch, 7, requests, 100)
		if named {
			for i := range traffic {
				traffic[i].Calls = ch.Services
			}
		}
		out, err := Simulate(ctx, ch, mustParsePlan(t, shopPlan), traffic, Setting{})
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	if short, long := simulate(50, 300, false), simulate(50, 300, true); !reflect.DeepEqual(short, long) {
		t.Errorf("got %+v\nwant %+v", short, long)
	}
	simulate(1_000, 10_000, false) // takes ten minutes if each call is computed separately
}

func TestSimulationEndsWithContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	ch, seen := newCheckoutChannel(""), 0
	_, err := Simulate(ctx, ch, mustParsePlan(t, shopPlan), Generate(ch, 7, 100, 10), Setting{Progress: func(document, of int) {
		if seen++; document != seen || of != 17 {
			t.Errorf("document %d of %d, want %d of 17", document, of, seen)
		}
		if document == 3 {
			cancel()
		}
	}})
	if !errors.Is(err, context.Canceled) || seen != 3 {
		t.Errorf("got %v after %d documents, want the end at the third", err, seen)
	}
}

func TestReadTraffic(t *testing.T) {
	for _, text := range []string{"{}\r{}", "{} {}\n", "[{}, {}]", " \n[{}, {}]", "\ufeff\r\n\t[{}, {}]\n", "\ufeff{}\n{}"} {
		if got, err := ReadTraffic(strings.NewReader(text)); err != nil || len(got) != 2 || *got[0].Seed == *got[1].Seed {
			t.Errorf("%q: got %d requests, %v, want 2 with seeds of their own", text, len(got), err)
		}
	}
	good := `{"seed": 7, "user": "ann", "attributes": {"user-id": "ann"}, "calls": ["order"]}

{}
`
	got, err := ReadTraffic(strings.NewReader(good))
	if err != nil || len(got) != 2 || *got[0].Seed != 7 || got[1].Seed == nil {
		t.Errorf("got %+v, %v", got, err)
	}
	for text, want := range map[string]string{
		"{}\n{\"sed\": 1}":                    "line 2: ",
		"{\"seed\": -1}":                      "line 1: ",
		"\n \n{\"seed\": -1}":                 "line 3: ",
		strings.Repeat("x", maxRequestSize+1): "line 1: ",
	} {
		if _, err := ReadTraffic(strings.NewReader(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// A cross-colour call is counted.
func TestSimulationCountsCrossColorCalls(t *testing.T) {
	ch := newCheckoutChannel("")
	out := Traffic{}
	cut := ch.Clone()
	cut.State, cut.Share, cut.Stage = sdk.Active, sdk.PerColor[int]{Blue: 0, Green: 1}, sdk.PerColor[sdk.Stage]{Blue: sdk.Out, Green: sdk.Full}
	open := ch.Clone()
	open.State, open.Share, open.Stage = sdk.Active, sdk.PerColor[int]{Blue: 1, Green: 0}, sdk.Both(sdk.Full)
	rules := func(c *sdk.Channel) *sdk.Rules { return sdk.NewRules(sdk.FromSource, sdk.Index{}, []*sdk.Channel{c}) }
	seed := uint32(1)
	s := requestSimulator{channel: ch}
	if s.sendRequest(&out, &Request{Seed: &seed}, rules(open), rules(cut)); out.Crossings == 0 {
		t.Errorf("got %+v", out)
	}
}

// Rules with an end time and lists of IDs have the same effect as in a process at that time.
func TestSimulationAppliesGrayRules(t *testing.T) {
	ends := time.Date(2026, 12, 24, 0, 0, 0, 0, time.UTC)
	list := func(expires time.Time) Setting {
		l, err := condition.NewList(condition.Header{Name: "friends", Expires: expires}, "ann")
		if err != nil {
			t.Fatal(err)
		}
		return Setting{At: ends.Add(-time.Hour), Lists: []*condition.List{l}}
	}
	seed := uint32(1 << 31) // green at 1:1, by its share
	for name, tt := range map[string]struct {
		rule    sdk.EntryRule
		setting Setting
		at      time.Time // of the request
		color   sdk.Color
	}{
		"in force":          {sdk.EntryRule{When: []condition.Condition{{Attribute: "user", In: []string{"ann"}}}, Expires: ends}, list(ends), time.Time{}, sdk.Blue},
		"ended, by record":  {sdk.EntryRule{When: []condition.Condition{{Attribute: "user", In: []string{"ann"}}}, Expires: ends}, list(ends), ends, sdk.Green},
		"without a clock":   {sdk.EntryRule{When: []condition.Condition{{Attribute: "user", In: []string{"ann"}}}, Expires: ends}, Setting{}, time.Time{}, sdk.Green},
		"list":              {sdk.EntryRule{When: []condition.Condition{{Attribute: "user", List: "friends"}}}, list(ends), time.Time{}, sdk.Blue},
		"list that expired": {sdk.EntryRule{When: []condition.Condition{{Attribute: "user", List: "friends"}}}, list(ends), ends, sdk.Green},
		"list not there":    {sdk.EntryRule{When: []condition.Condition{{Attribute: "user", List: "friends"}}}, Setting{At: ends}, time.Time{}, sdk.Green},
	} {
		ch := newCheckoutChannel("")
		tt.rule.Name, tt.rule.Color = "one", sdk.Blue
		ch.Entry, ch.Requires = []sdk.EntryRule{tt.rule}, []string{"entry-rules"}
		out, err := Simulate(t.Context(), ch, mustParsePlan(t, shopPlan), []Request{{Seed: &seed, Attributes: map[string]string{"user": "ann"}, At: tt.at}}, tt.setting)
		if err != nil {
			t.Fatal(err)
		}
		if out.Steps[0].Got.Of(tt.color) != 1 {
			t.Errorf("%s: got %+v at %s, want %s", name, out.Steps[0].Got, out.Steps[0].Step, tt.color)
		}
	}
}
