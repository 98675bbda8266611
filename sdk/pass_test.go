package sdk

import (
	"crypto/ed25519"
	"encoding/base64"
	"strings"
	"testing"
	"time"
)

var (
	signer        = ed25519.NewKeyFromSeed([]byte("a key that is no secret at all.."))
	unknownSigner = ed25519.NewKeyFromSeed([]byte("a key that nobody has listed...."))
	noon          = time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC)
)

// withGuests returns a channel in which blue has the new code and no share.
func withGuests(c *Channel) {
	c.Requires, c.Share, c.Stage = []string{"passes"}, PerColor[int]{Green: 1}, PerColor[Stage]{Registered, Full}
	c.Passes = &Passes{
		Keys:   []string{base64.StdEncoding.EncodeToString(signer.Public().(ed25519.PublicKey))},
		Guests: []Guest{{"ann@example.com", Blue, noon, "lead"}, {"bob", Green, noon, "lead"}},
	}
}

func TestPass(t *testing.T) {
	ch := channel(withGuests)
	if err := ch.Validate(); err != nil {
		t.Fatal(err)
	}
	r := rulesOf(ch)
	ann := Guest{Name: "ann@example.com", Color: Blue, Until: noon}
	good := SignPass(signer, "shop", ann)
	as := func(edit func(*Guest)) string { g := ann; edit(&g); return SignPass(signer, "shop", g) }
	for name, tt := range map[string]struct {
		pass           string
		addLineNumbers time.Time
		color          Color
		reason         Reason
		ignored        Ignored
	}{
		"good":            {good, noon.Add(-1), Blue, ByPass, 0},
		"over":            {good, noon, Green, ByShare, IgnoredExpired},
		"longer than let": {as(func(g *Guest) { g.Until = noon.Add(time.Hour) }), noon, Green, ByShare, IgnoredGuest},
		"nobody's":        {as(func(g *Guest) { g.Name = "eve" }), noon.Add(-1), Green, ByShare, IgnoredGuest},
		"other colour":    {as(func(g *Guest) { g.Color = Green }), noon.Add(-1), Green, ByShare, IgnoredGuest},
		"other channel":   {SignPass(signer, "stock", ann), noon.Add(-1), Green, ByShare, 0},
		"stranger's key":  {SignPass(unknownSigner, "shop", ann), noon.Add(-1), Green, ByShare, IgnoredForged},
		"changed":         {strings.Replace(good, "~1", "~2", 1), noon.Add(-1), Green, ByShare, IgnoredGuest},
		"of before":       {as(func(g *Guest) { g.Until = noon.Add(-time.Hour) }), noon.Add(-2 * time.Hour), Green, ByShare, IgnoredGuest},
		"no signature":    {good[:strings.LastIndex(good, "~")+1], noon.Add(-1), Green, ByShare, IgnoredForged},
		"garbage":         {"x", noon, Green, ByShare, IgnoredForged},
		"long":            {strings.Repeat("~", 4096), noon, Green, ByShare, IgnoredForged},
	} {
		req := Request{Attributes: attributes("bluegreen-pass", tt.pass), Now: func() time.Time { return tt.addLineNumbers }}
		d := r.DecideRoot(Caller{}, req, nil)[0]
		if d.Color != tt.color || d.Reason != tt.reason || d.Ignored != tt.ignored {
			t.Errorf("%s: %s by %s, ignored %q, want %s by %s, %q", name, d.Color, d.Reason, d.Ignored, tt.color, tt.reason, tt.ignored)
		}
		// After the root, the decision is like any other.
		call := r.Decide(Caller{Service: "gateway"}, "order", Request{Carried: []Decision{d}}, LiveOf(Blue, Green))
		if call.Color != tt.color || call.Reason != Carried {
			t.Errorf("%s: the call goes to %s by %s", name, call.Color, call.Reason)
		}
	}
	if d := r.DecideRoot(Caller{}, Request{Attributes: attributes("bluegreen-pass", good)}, nil)[0]; d.Ignored != IgnoredExpired {
		t.Errorf("without a clock: %+v", d)
	}
}

func TestPassesAreRefused(t *testing.T) {
	for name, tt := range map[string]struct {
		edit func(*Channel)
		want string
	}{
		"no key":       {func(c *Channel) { c.Passes.Keys = nil }, "passes.keys: invalid document: got 0 keys"},
		"bad key":      {func(c *Channel) { c.Passes.Keys[0] = "eA==" }, "passes.keys[0]: invalid document: invalid public key: the key has 1 bytes"},
		"bad name":     {func(c *Channel) { c.Passes.Guests[0].Name = "a~b" }, "passes.guests[0].name: invalid document: bad name"},
		"for ever":     {func(c *Channel) { c.Passes.Guests[0].Until = time.Time{} }, "passes.guests[0].until: invalid document: required"},
		"out":          {func(c *Channel) { c.Stage.Blue = Out }, "passes.guests[0].color: invalid document: colour blue is at stage out"},
		"not required": {func(c *Channel) { c.Requires = nil }, `requires: invalid document: the document uses feature "passes" and must list it in requires`},
	} {
		ch := channel(withGuests)
		tt.edit(ch)
		if err := ch.Validate(); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %v, want %s", name, err, tt.want)
		}
	}
}

// FuzzPass: only a signed pass is accepted, and no input causes a panic.
func FuzzPass(f *testing.F) {
	r := rulesOf(channel(withGuests))
	good := SignPass(signer, "shop", Guest{Name: "ann@example.com", Color: Blue, Until: noon})
	f.Add(good)
	f.Add("~~~~")
	f.Fuzz(func(t *testing.T, pass string) {
		d := r.DecideRoot(Caller{}, Request{Attributes: attributes("bluegreen-pass", pass), Now: func() time.Time { return noon.Add(-1) }}, nil)[0]
		if d.Reason == ByPass && pass != good {
			t.Errorf("%q is let in", pass)
		}
	})
}
