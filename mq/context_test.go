package mq

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// activeChannel returns an active channel at revision 17.
func activeChannel(name string, blue, green sdk.Stage, services ...string) *sdk.Channel {
	ch := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: name, Revision: 17, State: sdk.Active, Services: services,
		Stage: sdk.PerColor[sdk.Stage]{Blue: blue, Green: green}, WhenEmpty: sdk.UseOther,
	}
	for _, c := range sdk.Colors {
		if ch.Stage.Of(c) >= sdk.Consuming {
			ch.Share = ch.Share.With(c, 1)
		}
	}
	return ch
}

func idleChannel(name string, services ...string) *sdk.Channel {
	ch := activeChannel(name, sdk.Full, sdk.Full, services...)
	ch.State = sdk.Idle
	return ch
}

func newRules(channels ...*sdk.Channel) *sdk.Rules {
	return sdk.NewRules(sdk.FromSource, sdk.Index{}, channels)
}

func newDecision(channel string, c sdk.Color, revision int64) sdk.Decision {
	return sdk.Decision{Channel: channel, Color: c, From: c, Reason: sdk.Carried, Revision: revision}
}

func newCorrectedDecision(channel string, from, to sdk.Color, revision int64) sdk.Decision {
	return sdk.Decision{Channel: channel, Color: to, From: from, Reason: sdk.Corrected, Revision: revision}
}

func TestServing(t *testing.T) {
	mail := sdk.Caller{Service: "mail"}
	green := sdk.Caller{Service: "stock", Color: sdk.Green}
	for _, c := range []struct {
		name    string
		channel *sdk.Channel
		self    sdk.Caller
		carried sdk.Decision
		want    []sdk.Decision
	}{
		{"both serve", activeChannel("a", sdk.Full, sdk.Full, "stock"), mail, newDecision("a", sdk.Blue, 16), []sdk.Decision{newDecision("a", sdk.Blue, 16)}},
		{"closing, still there", activeChannel("a", sdk.Registered, sdk.Full, "stock"), mail, newDecision("a", sdk.Blue, 16), []sdk.Decision{newDecision("a", sdk.Blue, 16)}},
		{"drained", activeChannel("a", sdk.Out, sdk.Full, "stock"), mail, newDecision("a", sdk.Blue, 16), []sdk.Decision{newCorrectedDecision("a", sdk.Blue, sdk.Green, 17)}},
		{"drained green", activeChannel("a", sdk.Full, sdk.Out, "stock"), mail, newDecision("a", sdk.Green, 17), []sdk.Decision{newCorrectedDecision("a", sdk.Green, sdk.Blue, 17)}},
		{"the other is drained", activeChannel("a", sdk.Out, sdk.Full, "stock"), mail, newDecision("a", sdk.Green, 16), []sdk.Decision{newDecision("a", sdk.Green, 16)}},
		{"nothing serves", activeChannel("a", sdk.Out, sdk.Out, "stock"), mail, newDecision("a", sdk.Blue, 16), []sdk.Decision{newDecision("a", sdk.Blue, 16)}},
		{"drained, decided by newer rules", activeChannel("a", sdk.Out, sdk.Full, "stock"), mail, newDecision("a", sdk.Blue, 18), []sdk.Decision{newDecision("a", sdk.Blue, 18)}},
		{"idle", idleChannel("a", "stock"), mail, newDecision("a", sdk.Blue, 16), nil},
		{"idle, decided by newer rules", idleChannel("a", "stock"), mail, newDecision("a", sdk.Blue, 18), []sdk.Decision{newDecision("a", sdk.Blue, 18)}},
		{"unknown channel", idleChannel("a", "stock"), mail, newDecision("b", sdk.Blue, 16), []sdk.Decision{newDecision("b", sdk.Blue, 16)}},
		{"own colour", activeChannel("a", sdk.Full, sdk.Full, "stock"), green, newDecision("a", sdk.Green, 16), []sdk.Decision{newDecision("a", sdk.Green, 16)}},
		{"own colour for the other's message", activeChannel("a", sdk.Registered, sdk.Full, "stock"), green, newDecision("a", sdk.Blue, 16), []sdk.Decision{newCorrectedDecision("a", sdk.Blue, sdk.Green, 16)}},
		{"own colour although it is out", activeChannel("a", sdk.Full, sdk.Out, "stock"), green, newDecision("a", sdk.Blue, 16), []sdk.Decision{newCorrectedDecision("a", sdk.Blue, sdk.Green, 16)}},
		{"no colour of its own", activeChannel("a", sdk.Out, sdk.Full, "stock"), sdk.Caller{Service: "stock"}, newDecision("a", sdk.Blue, 16), []sdk.Decision{newCorrectedDecision("a", sdk.Blue, sdk.Green, 17)}},
		{"own channel idle", idleChannel("a", "stock"), green, newDecision("a", sdk.Blue, 16), nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			carried := []sdk.Decision{c.carried}
			if got := Serving(newRules(c.channel), c.self, carried, nil); !slices.Equal(got, c.want) {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
			if carried[0] != c.carried {
				t.Errorf("the carried decision became %+v", carried[0])
			}
		})
	}
}

func TestServingText(t *testing.T) {
	rules := newRules(activeChannel("a", sdk.Out, sdk.Full, "stock"), idleChannel("b", "mail"), activeChannel("c", sdk.Full, sdk.Full, "pay"))
	for _, c := range []struct{ text, want string }{
		{"", ""},
		{"#7", "#7"},
		{"#7~a:b:16", "#7~a:g:17"},
		{"a:b:16", "a:g:17"},
		{"#7~b:b:16", "#7"},
		{"b:b:16", ""},
		{"#7~a:b:16~b:b:2~c:b:3~d:b:9", "#7~a:g:17~c:b:3~d:b:9"},
		{"#7~a:g:16~c:b:3", "#7~a:g:16~c:b:3"},
		{"#7~a:b", "#7~a:b"}, // invalid, and left for other code to report
		{"!later", "!later"},
	} {
		if got := ServingText(rules, sdk.Caller{Service: "web"}, c.text); got != c.want {
			t.Errorf("%q: got %q, want %q", c.text, got, c.want)
		}
	}
}

var (
	stages   = []sdk.Stage{sdk.Out, sdk.Registered, sdk.Consuming, sdk.Full}
	services = map[string]string{"a": "stock", "b": "mail", "c": "pay"}
)

// genRules generates valid rules of up to three channels with one service each. An active channel
// has at least one colour at stage full.
func genRules(t *rapid.T) *sdk.Rules {
	var channels []*sdk.Channel
	for _, name := range []string{"a", "b", "c"} {
		if rapid.IntRange(0, 3).Draw(t, "there") == 0 {
			continue
		}
		full := rapid.SampledFrom(sdk.Colors[:]).Draw(t, "full")
		stage := sdk.PerColor[sdk.Stage]{}.With(full, sdk.Full).With(full.Other(), rapid.SampledFrom(stages).Draw(t, "stage"))
		ch := activeChannel(name, stage.Blue, stage.Green, services[name])
		if rapid.Bool().Draw(t, "idle") {
			ch.State = sdk.Idle
		}
		channels = append(channels, ch)
	}
	return newRules(channels...)
}

func genCarriedDecisions(t *rapid.T) (ds []sdk.Decision) {
	for _, name := range []string{"a", "b", "c", "d"} {
		if rapid.Bool().Draw(t, "carried") {
			ds = append(ds, newDecision(name, rapid.SampledFrom(sdk.Colors[:]).Draw(t, "color"), rapid.Int64Range(15, 19).Draw(t, "revision")))
		}
	}
	return ds
}

func genCaller(t *rapid.T) sdk.Caller {
	return sdk.Caller{
		Service: rapid.SampledFrom([]string{"stock", "mail", "web"}).Draw(t, "service"),
		Color:   rapid.SampledFrom([]sdk.Color{sdk.Neutral, sdk.Blue, sdk.Green}).Draw(t, "own color"),
	}
}

// These properties of the decisions in a handler hold for every message.
func TestDecisionsProperties(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		rules, self := genRules(t), genCaller(t)
		req := sdk.Request{Carried: genCarriedDecisions(t), Seed: sdk.Seed(rapid.Uint32().Draw(t, "seed"))}
		before := slices.Clone(req.Carried)
		got := handlerDecisions(rules, self, req, nil)
		if !slices.Equal(req.Carried, before) || !slices.Equal(handlerDecisions(rules, self, req, nil), got) {
			t.Fatalf("not pure: %+v became %+v", before, req.Carried)
		}
		seen := map[string]bool{}
		for _, d := range got {
			if seen[d.Channel] {
				t.Fatalf("%s stands twice in %+v", d.Channel, got)
			}
			seen[d.Channel] = true
			was, carried := sdk.Find(req.Carried, d.Channel)
			checkDecision(t, rules, self, d, was, carried)
		}
		for _, ch := range rules.Channels() {
			if ch.IsActive() && !seen[ch.Name] {
				t.Fatalf("active channel %s is not decided: %+v", ch.Name, got)
			}
		}
		text := ServingText(rules, self, encodeDecisions("", req.Seed, true, req.Carried))
		if want := encodeDecisions("", req.Seed, true, Serving(rules, self, req.Carried, nil)); text != want {
			t.Fatalf("text %q, want %q", text, want)
		}
		if again := ServingText(rules, self, text); again != text {
			t.Fatalf("corrected twice: %q, then %q", text, again)
		}
	})
}

func checkDecision(t *rapid.T, rules *sdk.Rules, self sdk.Caller, d, was sdk.Decision, carried bool) {
	t.Helper()
	ch := rules.Channel(d.Channel)
	newer := carried && (ch == nil || was.Revision > ch.Revision)
	own := self.Color != sdk.Neutral && ch != nil && rules.ActiveChannel(self.Service) == ch
	switch {
	case own && d.Color != self.Color:
		t.Fatalf("below a %v process of the channel: %+v", self.Color, d)
	case own:
	case newer && d != was:
		t.Fatalf("decided by newer rules as %+v, became %+v", was, d)
	case newer:
	case !ch.IsActive():
		t.Fatalf("idle channel decided: %+v", d)
	case ch.Stage.Of(d.Color) == sdk.Out:
		t.Fatalf("goes to a colour that is out: %+v", d)
	case carried && ch.Stage.Of(was.Color) != sdk.Out && d.Color != was.Color:
		t.Fatalf("left a colour that serves: %+v became %+v", was, d)
	case !carried && d.Reason != sdk.Late:
		t.Fatalf("decided here, but not late: %+v", d)
	}
	if carried && (d.Reason == sdk.Corrected) != (d.Color != was.Color) {
		t.Fatalf("carried %+v, now %+v", was, d)
	}
	if carried && d.From != was.Color {
		t.Fatalf("carried %+v, now from %v", was, d.From)
	}
}

// A tracer that receives the corrected text has the same decisions as handlerDecisions returns.
func TestTracerAgreesWithDecisions(t *testing.T) {
	for _, self := range []sdk.Identity{{Service: "stock", Color: sdk.Green}, {Service: "mail"}} {
		channels := []*sdk.Channel{activeChannel("a", sdk.Registered, sdk.Full, "stock"), activeChannel("c", sdk.Out, sdk.Full, "pay"), idleChannel("e", "web")}
		source, err := sdk.NewMemorySource(channels...)
		if err != nil {
			t.Fatal(err)
		}
		client := sdktest.NewClient(t, self, source)
		if err := client.WaitLoaded(t.Context()); err != nil {
			t.Fatal(err)
		}
		caller := sdk.Caller{Service: self.Service, Color: self.Color}
		for _, text := range []string{"#7", "#7~a:b:16~c:b:16~e:b:3", "#9~c:b:17", "#9~a:b:17"} {
			seed, _, carried, err := tracing.Parse(text, nil)
			if err != nil {
				t.Fatal(err)
			}
			want := encodeDecisions("", seed, true, handlerDecisions(client.Rules(), caller, sdk.Request{Carried: carried, Seed: seed}, nil))
			_, trail := tracing.New(client).Receive(t.Context(), ServingText(client.Rules(), caller, text), true)
			if got := trail.Text(); got != want {
				t.Errorf("%s of %q: %q, want %q", self.Service, text, got, want)
			}
			for _, d := range trail.Decisions() {
				if d.Reason == sdk.Arrived {
					t.Errorf("%s of %q: counted as misrouted: %+v", self.Service, text, d)
				}
			}
		}
	}
}

func TestServingAllocatesNothing(t *testing.T) {
	rules, self := newRules(activeChannel("a", sdk.Out, sdk.Full, "stock"), activeChannel("c", sdk.Full, sdk.Full, "pay")), sdk.Caller{Service: "mail"}
	carried, into := []sdk.Decision{newDecision("a", sdk.Blue, 16), newDecision("c", sdk.Blue, 16)}, make([]sdk.Decision, 0, 2)
	if n := testing.AllocsPerRun(1000, func() { into = Serving(rules, self, carried, into[:0]) }); n != 0 {
		t.Errorf("Serving: %g allocations, want 0", n)
	}
	if n := testing.AllocsPerRun(1000, func() { ServingText(rules, self, "#7~c:b:16") }); n != 0 {
		t.Errorf("ServingText with nothing to correct: %g allocations, want 0", n)
	}
}

// handlerDecisions appends to into all decisions that apply in the handler of a message, and returns the
// result. These are the decisions of [Serving], self's own colour in its channel, and a decision by
// the seed of the message for each active channel that the message does not name ([sdk.Late]). Each
// channel occurs once.
func handlerDecisions(rules *sdk.Rules, self sdk.Caller, req sdk.Request, into []sdk.Decision) []sdk.Decision {
	var buf [decisionBufferSize]sdk.Decision
	serving := Serving(rules, self, req.Carried, buf[:0])
	start := len(into)
	into = rules.Arrive(self, sdk.Request{Carried: serving, Seed: req.Seed, Attributes: req.Attributes}, into)
	copy(into[start:], serving) // Arrive keeps the order, but marks all of them as carried
	return into
}
