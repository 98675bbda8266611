package sdk

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/internal/rules/follow"
	"github.com/bluegreen-go/bluegreen/internal/test/property"
)

// hundredRules returns 100 rules. A request of the user matches only the last one.
func hundredRules(user string) (rules []EntryRule) {
	for i := range 100 {
		who := fmt.Sprintf("user-%d", i)
		if i == 99 {
			who = user
		}
		rules = append(rules, EntryRule{Name: fmt.Sprintf("rule-%d", i), Color: Blue, When: []condition.Condition{
			{Attribute: "country", In: []string{"cn", "de"}}, {Attribute: "user", In: []string{who}},
		}})
	}
	return rules
}

func TestHundredRulesAllocateNothing(t *testing.T) {
	r := rulesOf(channel(withEntryRules(hundredRules("ann")...)))
	req := Request{Attributes: attributes("country", "de", "user", "ann"), Now: time.Now}
	buf := make([]Decision, 0, 8)
	if n := testing.AllocsPerRun(100, func() { buf = r.DecideRoot(Caller{}, req, buf[:0]) }); n != 0 {
		t.Errorf("%.0f allocations, want 0", n)
	}
	if buf[0].Reason != "entry:rule-99" {
		t.Errorf("%+v, want the last rule", buf[0])
	}
}

func BenchmarkHundredRules(b *testing.B) {
	r := rulesOf(channel(withEntryRules(hundredRules("ann")...)))
	req := Request{Attributes: attributes("country", "de", "user", "ann"), Now: time.Now}
	buf := make([]Decision, 0, 8)
	b.ReportAllocs()
	for b.Loop() {
		buf = r.DecideRoot(Caller{}, req, buf[:0])
	}
}

func TestEntryRuleExpires(t *testing.T) {
	noon := time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC)
	staff := EntryRule{Name: "staff", Color: Blue, Owner: "ann", Expires: noon, When: []condition.Condition{{Attribute: "user", In: []string{"ann"}}}}
	r := rulesOf(channel(withEntryRules(staff), withShare(1, 1<<20)))
	at := func(now func() time.Time) Reason {
		return r.DecideRoot(Caller{}, Request{Attributes: attributes("user", "ann"), Now: now}, nil)[0].Reason
	}
	if got := at(func() time.Time { return noon.Add(-1) }); got != "entry:staff" {
		t.Errorf("before its end: %s", got)
	}
	if got := at(func() time.Time { return noon }); got != ByShare {
		t.Errorf("at its end: %s", got)
	}
	if got := at(nil); got != ByShare {
		t.Errorf("without a clock: %s", got)
	}
}

func TestIgnoredRulesAreReported(t *testing.T) {
	staff := EntryRule{Name: "staff", Color: Blue, When: []condition.Condition{{Not: &condition.Condition{Attribute: "city", In: []string{"x"}}}}}
	lucky := EntryRule{Name: "lucky", Color: Green, When: []condition.Condition{{Chance: 100}}}
	r := rulesOf(channel(withEntryRules(staff, lucky)))
	d := r.DecideRoot(Caller{}, Request{}, nil)[0]
	if d.Ignored != IgnoredAttribute || d.Ignored.String() != "attribute" || d.Reason != "chance:lucky" {
		t.Errorf("without an attribute: %+v", d)
	}
	if d := r.DecideRoot(Caller{}, Request{Attributes: attributes("city", "y")}, nil)[0]; d.Ignored != 0 || d.Reason != "entry:staff" {
		t.Errorf("with it: %+v", d)
	}
	views := r.ExplainEntry("shop", Request{Attributes: attributes("city", "x")})
	if len(views) != 2 || views[0].Answer != "no" || views[0].Lines[1].Value != "x" || views[1].Answer != "yes" {
		t.Errorf("explained as %+v", views)
	}
	if r.ExplainEntry("elsewhere", Request{}) != nil {
		t.Error("rules of a channel that is not there")
	}
}

// TestEachReleaseSelectsDifferentUsers: each release begins with different users, unless the channel has a
// salt.
func TestEachReleaseSelectsDifferentUsers(t *testing.T) {
	first := func(release, salt string) map[int]bool {
		r := rulesOf(channel(withShare(10, 90), func(c *Channel) { c.Key, c.Release.ID, c.Salt = "user", release, salt }))
		blue := map[int]bool{}
		for u := range 10_000 {
			if d := r.DecideRoot(Caller{}, Request{Attributes: attributes("user", fmt.Sprint(u))}, nil)[0]; d.Color == Blue {
				blue[u] = true
			}
		}
		return blue
	}
	common := func(a, b map[int]bool) (n int) {
		for u := range a {
			if b[u] {
				n++
			}
		}
		return n
	}
	one, two := first("one", ""), first("two", "")
	if n := common(one, two); n < 50 || n > 150 { // expected by chance: 10 % of 10 %
		t.Errorf("%d of %d users are first in both releases, want about 100", n, len(one))
	}
	one, two = first("one", "for good"), first("two", "for good")
	if n := common(one, two); n != len(one) || n != len(two) {
		t.Errorf("with a salt %d of %d users are first in both releases, want all", n, len(one))
	}
}

func TestReviewErrorsHaveLineNumbers(t *testing.T) {
	const head = "apiVersion: bluegreen/v1\nchannel: shop\nrevision: 1\nrequires: [entry-rules]\nstate: active\nservices: [order]\nshare: {blue: 1, green: 1}\nstage: {blue: full, green: full}\n"
	now := time.Date(2026, 11, 21, 0, 0, 0, 0, time.UTC)
	tests := []struct{ name, text, want string }{
		{"shadowed", "entry:\n- {name: a, color: blue, when: [{attribute: user, prefix: qa-}]}\n- {name: b, color: green, when: [{attribute: user, in: [qa-1]}]}\n",
			"line 11: entry[1].when: invalid document: rule b is never reached: the earlier rule a"},
		{"never", "entry:\n- name: a\n  color: blue\n  when:\n  - {attribute: user, in: [x]}\n  - {attribute: user, in: [y]}\n", "line 13: entry[0].when: invalid document: rule a can never match"},
		{"expired", "entry:\n- {name: a, color: blue, expires: 2026-11-20, when: [{attribute: user, in: [x]}]}\n", "line 10: entry[0].expires: invalid document: rule a has expired"},
		{"zone", "entry:\n- {name: a, color: blue, when: [{time: {from: '08:00', to: '09:00', zone: Nowhere/Land}}]}\n", "line 10: entry[0].when: invalid document: unknown time zone"},
		{"above 100", "entry:\n- name: a\n  color: blue\n  when:\n  - any:\n    - attribute: user\n      percent: 120\n", "line 15: entry[0].when[0].any[0].percent: invalid document: invalid percentage 120"},
		{"no RE2", "entry:\n- {name: a, color: blue, when: [{attribute: user, match: '(?!x)'}]}\n", "line 10: entry[0].when[0].match: invalid document: error parsing regexp"},
		{"unknown attribute", "attributes: [user, city]\nentry:\n- {name: a, color: blue, when: [{attribute: usr, in: [x]}]}\n", `line 11: entry[0].when[0].attribute: invalid document: unknown attribute "usr" (the document declares the attributes ["user" "city"])`},
		{"unknown key", "attributes: [user]\nkey: usr\n", `line 10: key: invalid document: unknown attribute "usr"`},
		{"unknown field", "entry:\n- {name: a, color: blue, when: [{attribute: user, inn: [x]}]}\n", "line 10: entry[0].when[0].inn: invalid document: unknown field"},
		{"later end", "entry:\n- {name: a, color: blue, expires: 2026-11-22, when: [{attribute: user, in: [x]}]}\n- {name: b, color: green, when: [{attribute: user, in: [x]}]}\n", ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			_, err := ReviewChannel(head+tt.text, now)
			if tt.want == "" && err != nil || tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)) {
				t.Errorf("got %v, want %q", err, tt.want)
			}
		})
	}
	// A process must accept rules that are valid but useless. Otherwise it would also miss an
	// abort.
	if _, err := ParseChannel(head + tests[0].text); err != nil {
		t.Errorf("a shadowed rule: %v", err)
	}
}

func putList(t *testing.T, s *MemorySource, revision int64, ids string) {
	t.Helper()
	l, err := condition.NewList(condition.Header{Name: "friends", Revision: revision}, ids)
	if err != nil {
		t.Fatal(err)
	}
	doc, err := l.Document()
	if err != nil {
		t.Fatal(err)
	}
	s.Put(ListDataID("friends"), doc)
}

// TestListsAreFollowed: a process reads the lists that its rules name and follows them. If a new
// version is invalid, the last good one stays in force.
func TestListsAreFollowed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		friends := EntryRule{Name: "friends", Color: Blue, When: []condition.Condition{{Attribute: "user", List: "friends"}}}
		source, err := NewMemorySource(channel(withEntryRules(friends), withShare(1, 1<<20)))
		if err != nil {
			t.Fatal(err)
		}
		c, err := NewClient(Identity{Service: "gateway"}, source, WithLastGoodFile(""), WithLogger(slog.New(slog.DiscardHandler)))
		if err != nil {
			t.Fatal(err)
		}
		defer func() {
			if err := c.Shutdown(t.Context()); err != nil {
				t.Error(err)
			}
		}()
		is := func(when, user string, want Reason) {
			t.Helper()
			time.Sleep(3 * time.Minute)
			synctest.Wait()
			if d := c.Rules().DecideRoot(Caller{}, Request{Attributes: attributes("user", user)}, nil)[0]; d.Reason != want {
				t.Errorf("%s: %s is decided by %s, want %s (%v)", when, user, d.Reason, want, c.Rules().Problems())
			}
		}
		is("without the list", "ann", ByShare)
		if p := c.Rules().Problems(); len(p) != 1 || !errors.Is(p[0].Err, follow.ErrGone) {
			t.Errorf("problems %v, want the list that is not there", p)
		}
		putList(t, source, 1, "ann")
		is("with the list", "ann", "entry:friends")
		is("with the list", "bob", ByShare)
		putList(t, source, 2, "bob")
		is("with a newer one", "bob", "entry:friends")
		source.Put(ListDataID("friends"), "broken")
		is("with a broken one", "bob", "entry:friends")
		putList(t, source, 1, "ann")
		is("with an older one", "bob", "entry:friends")
		if p := c.Rules().Problems(); len(p) != 1 || !errors.Is(p[0].Err, follow.ErrOlderRevision) {
			t.Errorf("problems %v, want the older one", p)
		}
		putList(t, source, 2, "ann")
		is("with other ids at the same revision", "bob", "entry:friends")
		if p := c.Rules().Problems(); len(p) != 1 || !errors.Is(p[0].Err, follow.ErrSameRevision) {
			t.Errorf("problems %v, want the same revision", p)
		}
		putList(t, source, 2, "bob")
		is("with the list that was there", "bob", "entry:friends")
		if p := c.Rules().Problems(); len(p) != 0 {
			t.Errorf("problems %v, want none", p)
		}
	})
}

// The candidate index excludes only rules that do not match.
func TestCandidateIndexExcludesNoMatchingRule(t *testing.T) {
	attribute := rapid.SampledFrom([]string{"user", "city", "tenant"})
	value := rapid.SampledFrom([]string{"", "a", "b", "c", "d", "e"})
	one := rapid.Custom(func(t *rapid.T) condition.Condition {
		in := condition.Condition{Attribute: attribute.Draw(t, "attribute"), In: rapid.SliceOfN(value, 1, 4).Draw(t, "in")}
		switch rapid.IntRange(0, 5).Draw(t, "kind") {
		case 0:
			return condition.Condition{Not: &in}
		case 1:
			return condition.Condition{Any: []condition.Condition{in, {Attribute: "city", Prefix: "a"}}}
		}
		return in
	})
	shortened := 0
	property.Check(t, func(t *rapid.T) {
		var rules []EntryRule
		for i := range rapid.IntRange(1, 12).Draw(t, "rules") {
			rules = append(rules, EntryRule{
				Name: fmt.Sprintf("rule-%d", i), Color: rapid.SampledFrom(Colors[:]).Draw(t, "colour"), When: rapid.SliceOfN(one, 1, 3).Draw(t, "when"),
			})
		}
		c := rulesOf(channel(withEntryRules(rules...))).activeChannels[0]
		has := rapid.MapOf(attribute, value).Draw(t, "request")
		r := condition.Request{Attributes: func(name string) (string, bool) { v, ok := has[name]; return v, ok }}
		got, ignored := c.matchEntryRule(&r, &condition.Values{})
		if len(c.candidateIndex.candidates(c.entryRules, &r, &condition.Values{})) < len(c.entryRules) {
			shortened++
		}
		c.candidateIndex = candidateIndex[compiledEntryRule]{}
		want, wantIgnored := c.matchEntryRule(&r, &condition.Values{})
		if got != want || ignored != wantIgnored {
			t.Fatalf("with the candidate index %+v, %v; without %+v, %v", got, ignored, want, wantIgnored)
		}
	})
	if shortened == 0 {
		t.Error("nothing was ever left out")
	}
}
