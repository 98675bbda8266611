package difference

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func channel(services ...string) *sdk.Channel {
	return &sdk.Channel{Name: "checkout", State: sdk.Active, Services: services}
}

func report(service string, color sdk.Color, in inventory.Inventory) sdk.Report {
	text, _ := json.Marshal(in) // it has only strings
	return sdk.Report{
		Identity: sdk.Identity{Service: service, Color: color, Boot: service + color.String()},
		Caps:     []string{"rpc", inventory.Section}, Sections: map[string][]json.RawMessage{inventory.Section: {text}},
	}
}

// reportWithoutInventory returns the report of a process whose consumers have no inventory.
func reportWithoutInventory(color sdk.Color, groups ...string) sdk.Report {
	r := sdk.Report{Identity: sdk.Identity{Service: "order", Color: color, Boot: color.String()}}
	for _, g := range groups {
		r.Messages.Consumers = append(r.Messages.Consumers, sdk.Consumer{Group: g, Topics: []string{"orders"}})
	}
	return r
}

func providerInventory(name string, methods ...string) inventory.Inventory {
	return inventory.Inventory{Interfaces: map[string][]string{name: methods}}
}

func consumerInventory(tags string, hasColors, isBroadcast bool) inventory.Inventory {
	sub := inventory.Subscription{Selector: inventory.NewSelector(tags, false), HasColors: hasColors}
	return inventory.Inventory{Groups: map[string]inventory.Group{"books": {IsBroadcast: isBroadcast, Topics: map[string]inventory.Subscription{"orders": sub}}}}
}

func reportsOfBothColors(now, old inventory.Inventory, more ...sdk.Report) []sdk.Report {
	return append(more, report("order", sdk.Blue, now), report("order", sdk.Green, old))
}

func describeDifferences(list []Difference) string {
	var lines []string
	for _, d := range list {
		line := d.Change + " " + d.Kind + " " + d.Name.String()
		if !d.Refusal.IsZero() {
			if parts := d.Message().Args(); parts[0].Code() == "" || parts[1].Code() == "" {
				line += " without a code"
			}
			line += " (refused)"
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, ", ")
}

func TestCompareListsDifferencesAndRefusesUnsafeOnes(t *testing.T) {
	lacksOld := sdk.Lack{Interfaces: []string{"Old"}, Providers: map[string]string{"Old": "order"}}
	none, refers := inventory.Inventory{}, inventory.Inventory{References: []string{"Old"}}
	const tag = "changed subscription orders in group books"
	for name, tt := range map[string]struct {
		reports     []sdk.Report
		want        string
		blue, green sdk.Lack
	}{
		"methods":             {reports: reportsOfBothColors(providerInventory("I", "a", "c"), providerInventory("I", "a", "b")), want: "removed method I.b, added method I.c"},
		"aliases of dubbo-go": {reports: reportsOfBothColors(providerInventory("I", "Get", "Insure", "get", "insure"), providerInventory("I", "Get", "get")), want: "added method I.Insure"},
		"unknown methods":     {reports: reportsOfBothColors(providerInventory("I"), providerInventory("I", "a"))},
		"an interface that an outside caller uses": {
			reports: reportsOfBothColors(none, providerInventory("Old"), report("gateway", sdk.Neutral, refers)), want: "removed interface Old (refused)", blue: lacksOld,
		},
		"an interface that the new code uses": {reports: reportsOfBothColors(refers, providerInventory("Old")), want: "removed interface Old (refused)", blue: lacksOld},
		"interfaces that were cut":            {reports: reportsOfBothColors(inventory.Inventory{IsCut: true}, providerInventory("Old"))},
		"a tag in a shared group":             {reports: reportsOfBothColors(consumerInventory("a||b", false, false), consumerInventory("a", false, false)), want: tag + " (refused)", green: sdk.Lack{Groups: []string{"books__blue"}}},
		"a tag in coloured groups":            {reports: reportsOfBothColors(consumerInventory("a", true, false), consumerInventory("*", true, false)), want: tag, blue: sdk.Lack{Groups: []string{"books__green"}}},
		"a tag in a broadcast":                {reports: reportsOfBothColors(consumerInventory("a||b", false, true), consumerInventory("a", false, true)), want: tag},
		"a new group":                         {reports: reportsOfBothColors(consumerInventory("a", false, false), none), want: "added group books", green: sdk.Lack{Groups: []string{"books"}}},
		"old code without an inventory": {
			reports: []sdk.Report{report("order", sdk.Blue, inventory.Inventory{Groups: consumerInventory("a", false, false).Groups}), reportWithoutInventory(sdk.Green, "books", "legacy")},
			want:    "unknown subscription orders in group books, removed group legacy", blue: sdk.Lack{Groups: []string{"legacy"}},
		},
		"a new job":                {reports: reportsOfBothColors(inventory.Inventory{Jobs: map[string]string{"remind": "hourly"}}, none), want: "added job remind", green: sdk.Lack{Jobs: []string{"order/remind"}}},
		"a colour without reports": {reports: reportsOfBothColors(consumerInventory("a", false, false), none)[:1]},
	} {
		c := Compare(channel("order"), tt.reports, nil)
		if got := describeDifferences(c.List(sdk.Blue)); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
		ch := channel("order")
		if ch.Lacks = c.MissingParts(); !reflect.DeepEqual(ch.LackOf(sdk.Blue), tt.blue) || !reflect.DeepEqual(ch.LackOf(sdk.Green), tt.green) {
			t.Errorf("%s: got %+v, want %+v and %+v", name, ch.Lacks, tt.blue, tt.green)
		}
	}
}

func TestServiceCountsAsRemovedOnlyIfDeclared(t *testing.T) {
	ch, none := channel("order", "coupons"), inventory.Inventory{}
	reports := reportsOfBothColors(none, none, report("coupons", sdk.Green, consumerInventory("*", false, false)))
	if c := Compare(ch, reports, nil); c.MissingParts() != nil || len(c.List(sdk.Blue)) > 0 {
		t.Errorf("a service whose processes have not come: got %+v, %+v", c.MissingParts(), c.List(sdk.Blue))
	}
	ch.Lacks = Compare(ch, reports, func(service string, _ sdk.Color) bool { return service == "coupons" }).MissingParts()
	want := &sdk.PerColor[sdk.Lack]{Blue: sdk.Lack{Services: []string{"coupons"}, Groups: []string{"books"}}}
	for what, seen := range map[string][]sdk.Report{"all reports": reports, "no reports": nil} {
		if got := Compare(ch, seen, nil).MissingParts(); !reflect.DeepEqual(got, want) {
			t.Errorf("later, with %s: got %+v, want %+v", what, got, want)
		}
	}
	caller := report("gateway", sdk.Neutral, inventory.Inventory{References: []string{"coupons"}})
	if got := describeDifferences(Compare(ch, append(reports, caller), nil).List(sdk.Blue)); got != "removed service coupons (refused), removed group books" {
		t.Errorf("got %q", got)
	}
}

func TestComparisonIsSymmetric(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		names := rapid.SliceOfN(rapid.SampledFrom([]string{"a", "b", "c"}), 0, 3)
		code := func(label string) inventory.Inventory {
			in := inventory.Inventory{Interfaces: map[string][]string{}, Groups: map[string]inventory.Group{}, Jobs: map[string]string{}}
			for _, name := range names.Draw(t, label) {
				parts := names.Draw(t, "parts")
				in.Interfaces[name], in.Jobs[name] = parts, fmt.Sprint(len(parts))
				in.Groups[name] = consumerInventory(strings.Join(parts, "||"), true, false).Groups["books"]
			}
			return in
		}
		now, old := code("new"), code("old")
		if same := Compare(channel("order"), reportsOfBothColors(now, now), nil); same.MissingParts() != nil || len(same.List(sdk.Blue)) > 0 {
			t.Fatalf("equal code differs: %+v", same.List(sdk.Blue))
		}
		c := Compare(channel("order"), reportsOfBothColors(now, old), nil)
		words := func(text string) []string { return slices.Sorted(strings.SplitSeq(text, ", ")) }
		reversed := strings.NewReplacer(changeAdded, changeRemoved, changeRemoved, changeAdded).Replace(describeDifferences(c.List(sdk.Green)))
		if got := describeDifferences(c.List(sdk.Blue)); !slices.Equal(words(got), words(reversed)) {
			t.Fatalf("blue: %s\ngreen, reversed: %s", got, reversed)
		}
	})
}
