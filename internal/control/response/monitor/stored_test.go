package monitor

import (
	"cmp"
	"reflect"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Runners of earlier versions write these texts, and continue the same mode from them.
func TestStoredFormOfEachMode(t *testing.T) {
	const share = "share: {blue: 90, green: 10}"
	const moved = share + ", before: {blue: 100, green: 0}, trial: {from: {blue: 1, green: 1}, unserved: {bad: 1, total: 2}}"
	const reason = `, reason: why, text: '"why"'`
	why := message.Text("why")
	m := response.Move{Share: shareOfBlue(90), Before: shareOfBlue(100), From: equalLoad, Unserved: stats.Counts{Bad: 1, Total: 2}}
	for text, want := range map[string]response.ModeState{
		"{}":        nil,
		"stop: why": response.InStop{Reason: message.Text("why")},
		"hold: {purpose: approach, " + share + "}":                                                 response.InApproach{Share: m.Share},
		"hold: {purpose: fallback, " + moved + "}":                                                 response.InFallback{Move: m},
		"hold: {purpose: retest, suspect: outside, outlasted: true, witness: true, " + moved + "}": response.InExperiment{Move: m, Suspect: response.Outside, HasHarmOutlasted: true, HasWitness: true},
		"hold: {purpose: restore, suspect: load, " + moved + reason + "}":                          response.InExperiment{Move: m, Suspect: response.Load, TakesDrainBack: true, Reason: why},
		"hold: {purpose: resume, " + share + "}":                                                   response.InResumption{Share: m.Share},
		"hold: {purpose: retest, suspect: old-code, witness: true, " + moved + "}":                 response.InWitness{Move: m},
		"hold: {purpose: resume, witness: true, " + share + reason + "}":                           response.InDismissal{Share: m.Share, Reason: why},
		"hold: {purpose: retest, suspect: processes, spared: blue, " + moved + reason + "}":        response.InSparing{Move: m, Color: sdk.Blue, Reason: why},
	} {
		if got := loadWhole(t, text).Current; got != want {
			t.Errorf("%s: got %+v, want %+v", text, got, want)
		}
	}
}

func load(t *testing.T, text string) State {
	t.Helper()
	var s Stored
	if err := yaml.Unmarshal([]byte(text), &s); err != nil {
		t.Fatal(err)
	}
	return s.State(sdk.Blue)
}

// loadWhole also checks that the state is stored with the same fields again.
func loadWhole(t *testing.T, text string) State {
	t.Helper()
	s := load(t, text)
	written, err := yaml.Marshal(s.Stored())
	var got, want any
	if err = cmp.Or(err, yaml.Unmarshal(written, &got), yaml.Unmarshal([]byte(text), &want)); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %s (%v), want %s", written, err, text)
	}
	return s
}

func TestSparedColourOfEarlierVersionsFollowsFromTheShare(t *testing.T) {
	for share, want := range map[string]sdk.Color{"{green: 1}": sdk.Blue, "{blue: 1}": sdk.Green, "{blue: 1, green: 1}": sdk.Green} {
		if got := load(t, "hold: {purpose: withdraw, share: "+share+"}").Spared(); got != want {
			t.Errorf("%s: got %s, want %s", share, got, want)
		}
	}
}

const measurements = `
baseline: [{of: requests, ended: 100}]
tally: {ended: 9, until: 7}
skipped: {names: [order bill], told: true}
traffic: 40
carried: 0.7
overload: {until: '2027-01-01T00:00:01Z'}
episode: {since: '2027-01-01T00:00:02Z', seenAt: '2027-01-01T00:00:03Z', told: true}
silence: {of: messages, seenAt: '2027-01-01T00:00:04Z'}
completion: {watched: {until: 8}, harm: '"figures"', extensions: 1, accepted: true}
incidents: [{at: 2027-01-01T00:00:05Z, harm: '"figures"'}]
`

func TestAllStoredFieldsAreKept(t *testing.T) {
	loadWhole(t, measurements+`
mayWitness: true
excused: [{of: requests, ended: 50}]
rampTraffic: 30
restoredAt: 2027-01-01T00:00:06Z
harm: worse
notifiedIn: 3
approach: {begun: true}
cover: 2027-01-01T00:00:07Z
attempts: {failureRetests: 1}
asked: [a]
accepted: [b]
`)
}

func TestNewerMeasurementsWin(t *testing.T) {
	want := load(t, measurements)
	asOld := load(t, "{tally: {until: 7}, completion: {watched: {until: 8}}, incidents: [{}]}")
	for _, got := range []State{State{}.WithMeasurementsOf(want), want.WithMeasurementsOf(asOld)} {
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func TestEpisodeStaysToldWhenAWitnessOpens(t *testing.T) {
	s, now := load(t, measurements), time.Unix(1_900_000_000, 0)
	s.OpenWitness(&plan.Plan{First: sdk.Blue}, now)
	if got := s.Stored().Episode; !got.IsTold || !got.Since.Equal(now) {
		t.Errorf("got %+v, want a told episode that begins at %v", got, now)
	}
}

// Version 0.10.0 would give the new code half of the requests in an experiment without a result.
func TestWithheldShareIsAFallbackForEarlierVersions(t *testing.T) {
	move := response.Move{Share: response.Share{Green: 1}, Before: shareOfBlue(10)}
	stored := encodeMode(response.InExperiment{Move: move, Suspect: response.Shared})
	if stored.Purpose != purposeFallback || stored.Share != move.Share || stored.Before != move.Before {
		t.Errorf("got %+v, want a fallback with the shares of %+v", stored, move)
	}
}
