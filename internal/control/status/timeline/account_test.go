package timeline

import (
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/response/monitor"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

const tutorial = "deploy: {command: ./deploy.sh}\nramp: {startRate: 1, steps: [10, 50], hold: 15s}"

// release is a record at 20 requests a second, whose changes are 15 s apart.
type release struct {
	*record.Record

	t     *testing.T
	event response.Event // of the next change
}

func begin(t *testing.T, lines string) *release {
	t.Helper()
	p, err := plan.Parse("apiVersion: bluegreen/v1\nchannel: checkout\nrelease: v2\nfirst: blue\n" + lines)
	if err != nil {
		t.Fatal(err)
	}
	rec := record.Begun(p, "", "")
	rec.Revision = 1
	rec.Since = time.Unix(1e9, 0)
	rec.Log = []record.Change{{Revision: 1, At: rec.Since, By: "ann", Input: record.Begin, Step: rec.Step().String(), Status: record.Running}}
	return &release{Record: rec, t: t}
}

func (r *release) try(in record.Input, why string, edits ...func(*monitor.State)) error {
	watch := r.Watch()
	watch.Traffic = 20
	watch.RampTraffic = 20
	for _, edit := range edits {
		edit(&watch)
	}
	c := r.AddVerdict(record.Change{Input: in, Why: message.Text(why), By: "ann", Event: r.event}, watch, verdict.Answer{})
	r.event = response.Event{}
	next, err := r.After(c, &sdk.Channel{}, r.Since.Add(15*time.Second))
	if err == nil {
		r.Record = next
	}
	return err
}

func (r *release) give(in record.Input, why string, edits ...func(*monitor.State)) *release {
	r.t.Helper()
	if err := r.try(in, why, edits...); err != nil {
		r.t.Fatal(err)
	}
	return r
}

// decide gives an input of the response.
func (r *release) decide(in record.Input, e response.Event, edits ...func(*monitor.State)) *release {
	r.event = e
	return r.give(in, e.Sentence(), edits...)
}

// goTo lets the release reach the step with a number.
func (r *release) goTo(number int) *release {
	for r.State.At+1 < number {
		if r.try(record.Done, "") != nil {
			r.give(record.Elapsed, "")
		}
	}
	return r
}

func (r *release) timelineAt(share response.Share, after time.Duration) *Timeline {
	ch := &sdk.Channel{State: sdk.Active, Share: share, Stage: sdk.Both(sdk.Full)}
	ch.Publish.At = r.Log[len(r.Log)-1].At
	return Of(r.Record, Input{Now: ch.Publish.At.Add(after), Status: &store.Status{Channel: ch}})
}

func TestPreviewHasTheAddedSteps(t *testing.T) {
	var got []string
	for _, s := range Preview(begin(t, tutorial).ParsedPlan(), Input{Traffic: map[string]float64{"order": 20}}).Steps {
		if s.IsAdded {
			got = append(got, fmt.Sprint(s.Number, " ", s.Title))
		}
	}
	want := []string{
		"2 baseline: measure how users fare before the release",
		"2 load test: green gets 60%", "2 load test: green gets 70%", "2 load test: green gets 80%", "2 load test: green gets 90%", "2 load test: green gets 100%",
		"5 first requests: blue gets 5%", "10 full load: watch blue with all requests",
		"13 trial of the second colour: green gets 20%", "13 last watch: both colours have 50%",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}

func TestPresentStepHasThePublishedShare(t *testing.T) {
	small := response.Share{Blue: 1, Green: 19}
	starting := begin(t, tutorial).goTo(5).decide(record.Shift, response.Event{Kind: response.RampStart, Color: sdk.Blue, Share: small}, func(s *monitor.State) {
		s.Approach.HasBegun = true
		s.Current = response.InApproach{Share: small}
	})
	for _, tt := range []struct {
		release *release
		share   response.Share
		want    string
	}{
		{begin(t, tutorial).goTo(2), sdk.Both(1), "step 2 of 14: baseline: measure how users fare before the release; the hold of 15s is over; 11s"},
		{starting, small, "step 5 of 14: first requests: blue gets 5%; the hold of 15s is over; 11s"},
		{starting, response.Share{Green: 1}, "step 5 of 14: first requests: blue gets 5%; all processes follow the rules; 0s"},
		{
			begin(t, tutorial).goTo(10).decide(record.Shift, response.Event{Kind: response.Resumed, Color: sdk.Blue, Share: response.Share{Blue: 1}}), response.Share{Blue: 1},
			"step 10 of 14: after a finding: blue gets 100%; the gates have passed on the newest requests; 0s",
		},
		{begin(t, tutorial).goTo(13), sdk.Both(1), "step 13 of 14: last watch: both colours have 50%; the hold of 15s is over; 11s"},
	} {
		line := tt.release.timelineAt(tt.share, 4*time.Second)
		if got := fmt.Sprintf("%s; %s; %s", line.Position(), line.Until, line.UntilLeft); got != tt.want {
			t.Errorf("got %q, want %q", got, tt.want)
		}
	}
}

func TestAbortKeepsTheShareAtWhichItBegan(t *testing.T) {
	r := begin(t, tutorial).goTo(6).give(record.Done, "").give(record.GateBad, "").give(record.Done, "")
	steps := r.timelineAt(response.Share{Green: 1}, time.Hour).Steps
	if s := steps[len(steps)-2]; s.Title.String() != "give blue 50% and green 50%" || s.Took != 30*time.Second {
		t.Errorf("got %+v before the abort, want 30 s at 50%%", s)
	}
}

func TestNothingIsHealthyWhileUsersSuffer(t *testing.T) {
	r := begin(t, tutorial).goTo(12).give(record.Done, "", func(s *monitor.State) { s.Harm = message.Text("worse than before the release") })
	health := &verdict.Health{State: verdict.Healthy, Services: map[string]verdict.State{"order": verdict.Healthy}, Operations: []verdict.Operation{{State: verdict.Healthy}}}
	line := Of(r.Record, Input{Health: health})
	if shown := fmt.Sprintf("%s %+v", line.Verdict, *line.Health); line.Users.State != Worse || strings.Contains(shown, "healthy") {
		t.Errorf("got users that are %q, and %s", line.Users.State, shown)
	}
}

func TestEmergencyPagesAdviseTheNextAction(t *testing.T) {
	at := func(number int) *release { return begin(t, tutorial).goTo(number) }
	stop := func(s *monitor.State) { s.Current = response.InStop{Reason: message.Text("harm")} }
	for sign, r := range map[string]*release{
		"`aborted`":            at(5).give(record.GateBad, "").give(record.Done, ""),
		"the abort is blocked": at(5).give(record.GateBad, "").give(record.Fail, ""),
		"has failed to":        at(3).give(record.Fail, ""),
		"green fails above":    at(2).give(record.GateBad, "", stop),
		"`different`":          at(5).give(record.Ask, "", func(s *monitor.State) { s.Asked = []string{"order 404"} }),
		"no process runs":      at(5),
		"check the processes":  at(13).decide(record.Ask, response.Event{Kind: response.Asked, Cause: response.Processes}),
		"a rollback may add to the harm": at(13).give(record.Witness, "").give(record.Done, "").give(record.Fail, "").goTo(13).
			decide(record.Ask, response.Event{Kind: response.Asked, Cause: response.Unknown}),
		"worse than before": at(13).give(record.GateBad, "", stop, func(s *monitor.State) { s.Harm = message.Text("worse") }),
		"the cause is outside": at(5).
			decide(record.Ask, response.Event{Kind: response.Asked, Cause: response.Outside}),
	} {
		for _, page := range []string{"emergency.md", "zh-CN/emergency.md"} {
			text, err := os.ReadFile("../../../../docs/" + page)
			if err != nil {
				t.Fatal(err)
			}
			heading := regexp.MustCompile(`(?m)^## .*` + sign + `.*\n\n.*?bluegreen (\w+)`)
			section := heading.FindStringSubmatch(string(text))
			if want := nextAction(r.Record, Users{}, true).Command; section == nil || section[1] != want {
				t.Errorf("%s, %s: got the section %q, want %s first", page, sign, section, want)
			}
		}
	}
}

func TestEveryStateHasOnePresentStepAndAnActionThatMovesIt(t *testing.T) {
	inputs := slices.Concat(
		slices.Repeat([]record.Input{record.Done, record.Elapsed, record.Continue}, 15), record.OperatorInputs,
		[]record.Input{record.Fail, record.GateBad, record.Ask, record.AbortTooLate, record.Witness, record.Dismiss, record.Override},
	)
	plans := []string{tutorial, "deploy: {manual: true}\ndrain: {steps: [25]}\nramp: {startRate: 1, steps: doubling, hold: auto}\nverify: {manual: true}"}
	for seed := range uint64(30) {
		random := rand.New(rand.NewPCG(seed, 0))
		r := begin(t, plans[seed%2])
		for range 150 {
			if r.try(inputs[random.IntN(len(inputs))], "") != nil {
				continue
			}
			if err := checkInvariants(r); err != nil {
				t.Fatalf("seed %d, %+v: %v", seed, r.State, err)
			}
		}
	}
}

func checkInvariants(r *release) error {
	line := r.timelineAt(sdk.Both(1), time.Second)
	var order strings.Builder
	for _, s := range line.Steps {
		if s.Took < 0 {
			return fmt.Errorf("%s has taken %s", s.Title, s.Took)
		}
		if s.Progress != Skipped {
			order.WriteString(string(s.Progress))
		}
	}
	present, hasPresent := line.Present()
	isNumbered := present.Number == r.State.At+1 || r.WitnessChange() >= 0 && present.Number > r.State.At+1
	if !progressOrder.MatchString(order.String()) || hasPresent == r.State.Over() || hasPresent && !isNumbered {
		return fmt.Errorf("got the steps %+v", line.Steps)
	}
	isStopped := slices.Contains([]record.Status{record.Waiting, record.Paused, record.Failed, record.Aborted}, r.State.Status)
	if !isStopped && line.Next.Command == "" {
		return nil
	}
	advised, repeated := record.Input(line.Next.Command), r.RepeatedFailure()
	switch {
	case repeated != "" && advised == repeated:
		return fmt.Errorf("%s is advised, although it has just failed", advised)
	case advised == commandGet: // the operator removes the cause, and then repeats the input
		advised = repeated
	}
	after, _, err := r.Next(advised)
	if err == nil && after == r.State {
		return fmt.Errorf("%s changes nothing", line.Next.Command)
	}
	return err
}

var progressOrder = regexp.MustCompile(`^(past)*(present(coming)*)?$`)

func TestEventsNameTheActorAndTheCode(t *testing.T) {
	r := begin(t, tutorial).goTo(13)
	before := r.Revision
	r.give(record.Witness, "harm").give(record.Done, "").give(record.Done, "").give(record.Done, "")
	r.give(record.GateBad, "worse").give(record.Done, "").give(record.Retry, "").give(record.Done, "")
	var got []string
	for _, e := range Events(r.Record, before) {
		got = append(got, fmt.Sprint(e.By, ": ", e))
	}
	want := []string{
		"gate: looks for the cause of harm: harm", "runner: green is drained", "runner: green runs the old code", "runner: green is registered, without traffic",
		"gate: aborts the release: worse", "runner: green has all requests, with the old code", "ann: tries again", "runner: blue runs the new code",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}

func TestStepNumbersNeverGoBackwardsInAWitness(t *testing.T) {
	r := begin(t, tutorial).goTo(13).give(record.Witness, "harm")
	var got []string
	for _, in := range []record.Input{record.Done, record.Done, record.Done, record.Dismiss, record.Done, record.Done} {
		line := r.timelineAt(response.Share{Blue: 1}, time.Second)
		got = append(got, line.Position())
		if !slices.IsSortedFunc(line.Steps, func(a, b Step) int { return a.Number - b.Number }) || r.IsLastChanceToAbort() {
			t.Errorf("%s: got the steps %+v, last chance: %v", line.Position(), line.Steps, r.IsLastChanceToAbort())
		}
		r.give(in, "")
	}
	const step, witness = "step 13 of 14: ", "step 13 of 14: witness, to find the cause of harm: "
	want := []string{
		witness + "drain green at once", witness + "deploy the old code to green", witness + "register green, without traffic",
		witness + "after a finding: green gets 15%", step + "deploy the new code to green", step + "register green, without traffic",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}

func TestColorIsDrainedOnlyWithACertificate(t *testing.T) {
	both := []store.Process{{Color: sdk.Blue}, {Color: sdk.Green}}
	for want, st := range map[string]store.Status{
		"blue is drained": {Processes: both, Certificates: []*store.Certificate{{Color: sdk.Blue, Drained: true}}},
		"blue is disabled, but may still have work": {Processes: both},
		"blue has no process that reports":          {Processes: both[1:]},
	} {
		st.Channel = &sdk.Channel{State: sdk.Active, Share: response.Share{Green: 1}, Stage: sdk.Both(sdk.Full).With(sdk.Blue, sdk.Out)}
		if got := describeTraffic(begin(t, tutorial).Record, &st).String(); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestWaitOfThePlanAdvisesByHowUsersFare(t *testing.T) {
	r := begin(t, tutorial).goTo(5)
	r.State.Status = record.Waiting
	for users, want := range map[Welfare]string{
		AsBefore: "promote: the plan asks", InDoubt: "get: do not promote yet", Worse: "get: do not promote yet",
	} {
		next := nextAction(r.Record, Users{State: users}, false)
		if got := next.Command + ": " + next.Reason.String(); !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %q, want %q", users, got, want)
		}
	}
}

func TestRetryThatHasJustFailedIsNotAdvised(t *testing.T) {
	for _, deploy := range []string{"{command: ./deploy.sh}", "{controller: {name: shop/checkout, from: {order: v1}, to: {order: v2}}}"} {
		r := begin(t, "deploy: "+deploy+"\nramp: {steps: [50], hold: 15s}")
		for _, in := range []record.Input{record.Fail, record.Retry, record.Fail} {
			if err := r.try(in, "no answer"); err != nil {
				t.Fatal(err)
			}
		}
		if next := r.timelineAt(sdk.Both(1), time.Second).Next; next.Command != commandGet {
			t.Errorf("%s: got the next action %+v, want %s", deploy, next, commandGet)
		}
	}
}
