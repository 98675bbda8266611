package mq

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var subs = []Subscription{{"stock", "orders"}, {"stock", "refunds"}, {"mail", "orders"}}

// genNextHistory generates the next history after h: some open entries end and some entries begin.
func genNextHistory(t *rapid.T, h *History) *History {
	next := &History{APIVersion: h.APIVersion, Requires: []string{featureLanes}, Epoch: h.Epoch + 1, Marks: slices.Clone(h.Marks), Entries: slices.Clone(h.Entries)}
	next.Marks = append(next.Marks, fmt.Sprintf("%08x", next.Epoch*7+int64(rapid.IntRange(0, 6).Draw(t, "mark"))))
	for _, sub := range subs {
		open := slices.IndexFunc(next.Entries, func(e Entry) bool { return e.Subscription == sub && e.Lane == "" && e.To == 0 })
		if open >= 0 && rapid.Bool().Draw(t, "ends") {
			next.Entries[open].To = next.Epoch
			open = -1
		}
		if open < 0 && rapid.Bool().Draw(t, "begins") {
			channel := rapid.SampledFrom([]string{"a", "b"}).Draw(t, "channel")
			next.Entries = append(next.Entries, Entry{Service: sub.String(), Subscription: sub, Channel: channel, From: next.Epoch})
		}
	}
	genLaneChanges(t, next)
	if err := next.buildIndex(); err != nil {
		t.Fatalf("drawn history: %v", err)
	}
	return next
}

// genLaneChanges generates changes for the lanes f-1 and f-2. The group of f-1 may also serve f-2.
func genLaneChanges(t *rapid.T, next *History) {
	for _, lane := range []string{"f-1", "f-2"} {
		open := slices.IndexFunc(next.Entries, func(e Entry) bool { return e.Lane == lane && e.To == 0 })
		if open >= 0 && rapid.Bool().Draw(t, "lane ends") {
			next.Entries[open].To = next.Epoch
			open = -1
		}
		if open < 0 && rapid.Bool().Draw(t, "lane begins") {
			by := rapid.SampledFrom([][]string{{lane}, {"f-1"}, {lane, "f-0"}}).Draw(t, "by")
			next.Entries = append(next.Entries, Entry{Service: "stock", Subscription: subs[0], Lane: lane, By: by, From: next.Epoch})
		}
	}
}

func genHistoryChain(t *rapid.T) []*History {
	first, err := ParseHistory("")
	if err != nil {
		t.Fatal(err)
	}
	list := []*History{first}
	for range rapid.IntRange(1, 6).Draw(t, "epochs") {
		list = append(list, genNextHistory(t, list[len(list)-1]))
	}
	return list
}

// The owner of a message never changes: all histories that know its epoch return the same owner,
// and all others return Ahead.
func TestOwnerNeverChanges(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		list := genHistoryChain(t)
		text := rapid.SampledFrom([]string{"", "a:b:1", "a:g:3", "b:g:2", "a:b:1~b:g:1", "@f-1#4~a:b:1", "@f-2#4", "@f-1~a:b:1", "not a text"}).Draw(t, "text")
		sub := rapid.SampledFrom(append(subs, Subscription{"other", "orders"})).Draw(t, "subscription")
		for i, sender := range list {
			stamp := sender.Stamp(text)
			read, ok := ReadStamp(stamp.Property(), text)
			if !ok || read != stamp {
				t.Fatalf("stamp %+v is read as %+v", stamp, read)
			}
			want := Owner(sender, sub, stamp)
			if want.Ahead || want.Foreign {
				t.Fatalf("epoch %d: its own history says %+v", i, want)
			}
			for j, reader := range list {
				switch got := Owner(reader, sub, stamp); {
				case j < i && got != Ownership{Ahead: true}:
					t.Fatalf("message of epoch %d, history %d: %+v, want that it is ahead", i, j, got)
				case j >= i && got != want:
					t.Fatalf("message of epoch %d, history %d: %+v, want %+v", i, j, got, want)
				}
			}
		}
	})
}

// A message with a stamp of another timeline belongs to the base group, and the result is marked as
// foreign.
func TestBaseGroupOwnsStampsOfOtherHistories(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		list := genHistoryChain(t)
		last := list[len(list)-1]
		stamp := last.Stamp("a:b:1~b:g:1")
		stamp.Mark = "ffffffff"
		for _, sub := range subs {
			if got, want := Owner(last, sub, stamp), (Ownership{Foreign: true}); got != want {
				t.Fatalf("%s: %+v, want %+v", sub, got, want)
			}
		}
	})
}

// A history follows all of its predecessors and no other history.
func TestHistoryFollowsOnlyItsPredecessors(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		list := genHistoryChain(t)
		last := list[len(list)-1]
		for i, h := range list {
			if err := last.follows(h); err != nil {
				t.Fatalf("after epoch %d: %v", i, err)
			}
			if h.Epoch < last.Epoch {
				if err := h.follows(last); !errors.Is(err, ErrRewritten) {
					t.Fatalf("epoch %d after %d: %v, want %v", h.Epoch, last.Epoch, err, ErrRewritten)
				}
			}
		}
		doc, err := last.Document()
		if err != nil {
			t.Fatal(err)
		}
		back, err := ParseHistory(doc)
		if err != nil || back.follows(last) != nil || last.follows(back) != nil {
			t.Fatalf("%v: not the same after a round trip:\n%s", err, doc)
		}
		forged := genRewrittenHistory(t, last)
		if err := forged.buildIndex(); err != nil {
			return // not a valid history
		}
		next := genNextHistory(t, forged)
		if err := next.follows(last); !errors.Is(err, ErrRewritten) {
			t.Fatalf("%v, want %v\nbefore %+v\nafter %+v", err, ErrRewritten, last.Entries, next.Entries)
		}
	})
}

// genRewrittenHistory generates a history that changes a published epoch.
func genRewrittenHistory(t *rapid.T, h *History) *History {
	f := &History{APIVersion: h.APIVersion, Epoch: h.Epoch, Marks: slices.Clone(h.Marks), Entries: slices.Clone(h.Entries)}
	kind := rapid.IntRange(0, 5).Draw(t, "rewrite")
	if len(f.Entries) == 0 || kind == 0 {
		f.Marks[rapid.IntRange(0, len(f.Marks)-1).Draw(t, "which mark")] = "fffffffe"
		return f
	}
	i := rapid.IntRange(0, len(f.Entries)-1).Draw(t, "which entry")
	e := &f.Entries[i]
	switch {
	case kind == 1:
		f.Entries = slices.Delete(f.Entries, i, i+1)
	case kind == 2:
		e.Channel += "x"
	case kind == 3 && e.From > 1:
		e.From--
	case kind == 4 && e.To == 0 && e.From < f.Epoch:
		e.To = f.Epoch
	case kind == 5 && e.To != 0:
		e.To = 0
	default:
		f.Entries = append(f.Entries, Entry{Service: "new", Subscription: Subscription{"new", "orders"}, Channel: "a", From: 1})
	}
	return f
}

func TestParseHistoryErrorsNameTheField(t *testing.T) {
	const head = "apiVersion: bluegreen/v1\nepoch: 2\nmarks: [aaaaaaaa, bbbbbbbb]\n"
	entry := func(from, to int, rest string) string {
		return fmt.Sprintf("- {service: stock, group: stock, topic: orders, channel: a, from: %d, to: %d%s}\n", from, to, rest)
	}
	lane := func(rest string) string {
		return "- {service: stock, group: stock, topic: orders, lane: f-1, from: 1, " + rest + "}\n"
	}
	for _, c := range []struct{ doc, want string }{
		{"", ""},
		{head, ""},
		{head + "entries:\n" + entry(1, 2, "") + entry(2, 0, ""), ""},
		{head + "comment: unknown fields are ignored\n", ""},
		{"[", "yaml"},
		{"apiVersion: bluegreen/v2\n", "apiVersion"},
		{head + "requires: [lanes, steps]\n", `"requires" is ["lanes" "steps"]`},
		{"apiVersion: bluegreen/v1\nepoch: 2\nmarks: [aaaaaaaa]\n", "at epoch 2 but has 1 marks"},
		{"apiVersion: bluegreen/v1\nepoch: 1\nmarks: [AAAAAAAA]\n", "marks[0]"},
		{"apiVersion: bluegreen/v1\nepoch: 2\nmarks: [aaaaaaaa, aaaaaaaa]\n", "marks[1]: duplicate mark \"aaaaaaaa\""},
		{head + "entries:\n- {group: stock, topic: orders, channel: a, from: 1}\n", "service, group, topic or channel is missing"},
		{head + "entries:\n" + entry(3, 0, ""), "(from: 3) is out of range 1..2"},
		{head + "entries:\n" + entry(2, 2, ""), "(to: 2) is out of range 3..2"},
		{head + "entries:\n" + entry(1, 0, "") + entry(2, 0, ""), "overlaps"},
		{head + "requires: [lanes]\nentries:\n" + entry(1, 0, "") + lane("by: [f-1]") + lane("by: [f-1]"), "entries[2]: stock@orders in lane f-1: start epoch (from: 1) overlaps"},
		{head + "requires: [lanes]\nentries:\n" + lane("channel: a, by: [f-1]"), "a channel or a lane"},
		{head + "requires: [lanes]\nentries:\n" + lane("by: []"), `"by" is required`},
		{head + "requires: [lanes]\nentries:\n" + lane("by: [Blue]"), "bad lane name"},
		{head + "entries:\n" + lane("by: [f-1]"), `must list "lanes" in the field "requires"`},
		{head + "entries:\n" + entry(1, 0, "") + "- {service: stock, group: stock, topic: refunds, channel: b, from: 2}\n", "two channels, a and b"},
	} {
		_, err := ParseHistory(c.doc)
		switch {
		case c.want == "" && err != nil:
			t.Errorf("%q: %v", c.doc, err)
		case c.want != "" && (!errors.Is(err, ErrHistory) || !strings.Contains(err.Error(), c.want)):
			t.Errorf("%q: %v, want %v with %q", c.doc, err, ErrHistory, c.want)
		}
	}
}

func TestReadStamp(t *testing.T) {
	for _, c := range []struct {
		text  string
		epoch int64
		ok    bool
	}{
		{"", 0, true},
		{"3.a1b2c3d4", 3, true},
		{"3", 0, false}, {"3.", 0, false}, {".a1b2c3d4", 0, false}, {"+3.a1b2c3d4", 0, false}, {"03.a1b2c3d4", 0, false},
		{"-1.a1b2c3d4", 0, false}, {"0.a1b2c3d4", 0, false}, {"3.A1B2C3D4", 0, false}, {"99999999999999999999.a1b2c3d4", 0, false},
	} {
		got, ok := ReadStamp(c.text, "a:b:1")
		if ok != c.ok || got.Epoch != c.epoch || got.Text != "a:b:1" {
			t.Errorf("%q: %+v, %t, want epoch %d, %t", c.text, got, ok, c.epoch, c.ok)
		}
	}
}

func FuzzReadStamp(f *testing.F) {
	f.Add("3.a1b2c3d4")
	f.Add("")
	f.Fuzz(func(t *testing.T, epoch string) {
		if s, ok := ReadStamp(epoch, ""); ok && s.Property() != epoch {
			t.Errorf("%q is read as %+v, which is %q", epoch, s, s.Property())
		}
	})
}

func FuzzParseHistory(f *testing.F) {
	f.Add("apiVersion: bluegreen/v1\nepoch: 1\nmarks: [aaaaaaaa]\nentries:\n- {service: s, group: g, topic: t, channel: a, from: 1}\n")
	f.Fuzz(func(t *testing.T, doc string) {
		h, err := ParseHistory(doc)
		if err != nil {
			return
		}
		text, err := h.Document()
		if err != nil {
			t.Fatal(err)
		}
		back, err := ParseHistory(text)
		if err != nil || back.follows(h) != nil || h.follows(back) != nil {
			t.Errorf("%v: %q becomes %q", err, doc, text)
		}
	})
}

func TestOwnerAllocatesNothing(t *testing.T) {
	h := &History{APIVersion: sdk.APIVersion, Requires: []string{featureLanes}, Epoch: 1, Marks: []string{"aaaaaaaa"}, Entries: []Entry{
		{Service: "stock", Subscription: subs[0], Channel: "a", From: 1},
		{Service: "stock", Subscription: subs[0], Lane: "f-2", By: []string{"f-1", "f-0"}, From: 1},
	}}
	if err := h.buildIndex(); err != nil {
		t.Fatal(err)
	}
	stamp := h.Stamp("#4711~a:b:1~b:g:1")
	if got := Owner(h, subs[0], stamp); got.Color != sdk.Blue {
		t.Fatalf("%+v, want blue", got)
	}
	laned := h.Stamp("@f-2#4711~a:b:1~b:g:1")
	if got := Owner(h, subs[0], laned); got != (Ownership{Lane: "f-1"}) {
		t.Fatalf("%+v, want lane f-1", got)
	}
	if n := testing.AllocsPerRun(1000, func() { Owner(h, subs[0], stamp); Owner(h, subs[0], laned) }); n != 0 {
		t.Errorf("%g allocations, want 0", n)
	}
}

func TestGroupOf(t *testing.T) {
	for c, want := range map[sdk.Color]string{sdk.Neutral: "stock", sdk.Blue: "stock__blue", sdk.Green: "stock__green"} {
		if got := GroupOf("stock", c); got != want {
			t.Errorf("%v: %q, want %q", c, got, want)
		}
	}
}
