package inventory

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/test/property"
)

func TestSelectorsAreNormalized(t *testing.T) {
	for expression, want := range map[string]Selector{"": All, "*": All, "b||a": "tags a || b", " a || b || a ||": "tags a || b", "||": "tags "} {
		if got := NewSelector(expression, false); got != want {
			t.Errorf("%q: got %q, want %q", expression, got, want)
		}
	}
	sql := NewSelector(" a > 1 ", true)
	if !sql.Covers("SQL a > 1") || sql.Covers("SQL a > 2") || sql.Covers("tags a") || !All.Covers(sql) || sql.Covers(All) {
		t.Errorf("%q must cover only itself", sql)
	}
}

func TestTagsCoverTheirSubsets(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		tags := rapid.SliceOfN(rapid.SampledFrom([]string{"a", "b", "ab", "c"}), 1, 4)
		a, b := tags.Draw(t, "a"), tags.Draw(t, "b")
		want := !slices.ContainsFunc(b, func(tag string) bool { return !slices.Contains(a, tag) })
		if got := NewSelector(strings.Join(a, "||"), false).Covers(NewSelector(strings.Join(b, " || "), false)); got != want {
			t.Fatalf("got %v, want %v", got, want)
		}
	})
}

// roundTripThroughReport returns what a reader gets from a part with the inventory.
func roundTripThroughReport(t *testing.T, in Inventory) Inventory {
	t.Helper()
	text, err := json.Marshal(Part(func() Inventory { return in })())
	if err != nil || len(text) > maxBytes {
		t.Fatalf("got %d bytes, %v", len(text), err)
	}
	var got Inventory
	if err := json.Unmarshal(text, &got); err != nil {
		t.Fatal(err)
	}
	return got
}

func TestLargeInventoryLosesDetailsFirst(t *testing.T) {
	interfaces := func(n int) Inventory {
		in := Inventory{Interfaces: map[string][]string{}}
		for i := range n {
			in.Interfaces[fmt.Sprint("com.example.Service", i)] = slices.Repeat([]string{"SomeMethod"}, 10)
		}
		return in
	}
	for _, tt := range []struct{ n, wantInterfaces, wantMethods int }{{20, 20, 10}, {100, 100, 0}, {1000, 0, 0}} {
		got := roundTripThroughReport(t, interfaces(tt.n))
		if len(got.Interfaces) != tt.wantInterfaces || len(got.Interfaces["com.example.Service0"]) != tt.wantMethods || got.IsCut != (tt.wantInterfaces == 0) {
			t.Errorf("%d interfaces: got %d, cut: %v", tt.n, len(got.Interfaces), got.IsCut)
		}
	}
	selector := func(end string) Selector {
		long := Subscription{Selector: NewSelector(strings.Repeat("a > 1 AND ", 500)+end, true)}
		return roundTripThroughReport(t, Inventory{Groups: map[string]Group{"g": {Topics: map[string]Subscription{"t": long}}}}).Groups["g"].Topics["t"].Selector
	}
	if a, b := selector("b > 1"), selector("b > 2"); a == "" || a == b {
		t.Errorf("two long selectors are reported as %q and %q", a, b)
	}
}
