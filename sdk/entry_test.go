package sdk

import (
	"strconv"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
)

func attributes(kv ...string) Attributes {
	return func(name string) (string, bool) {
		for i := 0; i < len(kv); i += 2 {
			if kv[i] == name {
				return kv[i+1], true
			}
		}
		return "", false
	}
}

func withEntryRules(rules ...EntryRule) func(*Channel) {
	return func(c *Channel) { c.Requires, c.Entry = []string{"entry-rules"}, rules }
}

func TestEntryRules(t *testing.T) {
	staff := EntryRule{Name: "staff", Color: Blue, When: []condition.Condition{{Attribute: "user", In: []string{"ann", "bob"}}}}
	lab := EntryRule{Name: "lab", Color: Green, When: []condition.Condition{{Attribute: "user", In: []string{"bob"}}, {Attribute: "ip", Prefix: "10."}}}
	tests := []struct {
		name  string
		rules *Rules
		attrs Attributes
		color Color // Neutral: no entry rule decides
		why   Reason
	}{
		{"in", rulesOf(channel(withEntryRules(staff, lab), withShare(1, 9999))), attributes("user", "ann"), Blue, "entry:staff"},
		{"first rule wins", rulesOf(channel(withEntryRules(staff, lab))), attributes("user", "bob", "ip", "10.1"), Blue, "entry:staff"},
		{"order decides", rulesOf(channel(withEntryRules(lab, staff))), attributes("user", "bob", "ip", "10.1"), Green, "entry:lab"},
		{"all conditions must hold", rulesOf(channel(withEntryRules(lab, staff))), attributes("user", "bob", "ip", "11.1"), Blue, "entry:staff"},
		{"condition on a missing attribute", rulesOf(channel(withEntryRules(lab))), attributes("user", "bob"), Neutral, ByShare},
		{"shorter than the prefix", rulesOf(channel(withEntryRules(lab))), attributes("user", "bob", "ip", "10"), Neutral, ByShare},
		{"share 0 is skipped", rulesOf(channel(withEntryRules(staff, lab), withShare(0, 1))), attributes("user", "bob", "ip", "10.1"), Green, "entry:lab"},
		{"share 0 and no other rule", rulesOf(channel(withEntryRules(staff), withShare(0, 1))), attributes("user", "ann"), Green, ByShare},
		{"before the key", rulesOf(channel(withEntryRules(staff), withShare(1, 9999), func(c *Channel) { c.Key = "user" })), attributes("user", "ann"), Blue, "entry:staff"},
		{"no attributes", rulesOf(channel(withEntryRules(staff))), nil, Neutral, ByShare},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			d := tt.rules.DecideRoot(Caller{Service: "gateway"}, Request{Attributes: tt.attrs}, nil)[0]
			if d.Reason != tt.why || tt.color != Neutral && d.Color != tt.color {
				t.Errorf("got %v by %q, want %v by %q", d.Color, d.Reason, tt.color, tt.why)
			}
		})
	}
}

// TestSameKeyKeepsItsColor: with a key, a user keeps the same colour for every seed, and a growing share
// only adds users to its colour.
func TestSameKeyKeepsItsColor(t *testing.T) {
	const users = 4000
	keyed := func(c *Channel) { c.Key = "user" }
	decide := func(r *Rules, user string, seed int) Decision {
		return r.DecideRoot(Caller{}, Request{Seed: Seed(seed), Attributes: attributes("user", user)}, nil)[0]
	}
	colors := map[string]Color{}
	blue := 0
	for _, s := range []int{1, 2, 4, 8, 16, 32, 64, 100} {
		r := rulesOf(channel(keyed, withShare(s, 100-s), withStage(Full, Full)))
		blue = 0
		for u := range users {
			user := "user-" + strconv.Itoa(u)
			d := decide(r, user, u)
			for seed := range 5 {
				if again := decide(r, user, seed); again != d {
					t.Fatalf("%s: %+v, then %+v", user, d, again)
				}
			}
			if d.Reason != ByKey {
				t.Fatalf("reason %q, want %q", d.Reason, ByKey)
			}
			if colors[user] == Blue && d.Color != Blue {
				t.Errorf("%s left blue when its share grew to %d", user, s)
			}
			colors[user] = d.Color
			if d.Color == Blue {
				blue++
			}
		}
	}
	if blue != users {
		t.Errorf("%d of %d users are blue at 100:0", blue, users)
	}
	r := rulesOf(channel(keyed))
	for name, attrs := range map[string]Attributes{"none": nil, "other": attributes("x", "y"), "empty": attributes("user", "")} {
		if d := r.DecideRoot(Caller{}, Request{Attributes: attrs}, nil)[0]; d.Reason != ByShare {
			t.Errorf("attributes %s: reason %q, want %q", name, d.Reason, ByShare)
		}
	}
}
