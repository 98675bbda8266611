package view

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestServicesOfOneChannelServeTogether(t *testing.T) {
	shop := channel("checkout", "order", "payment")
	idle := channel("checkout", "order", "payment")
	idle.State, idle.Revision = sdk.Idle, 4
	for _, c := range []struct {
		name, instances string
		rules           *sdk.Rules
		want, service   string
		ambiguous       bool
	}{
		{name: "both have the colour", instances: "order/blue/1 payment/blue/2 order/green/3", rules: rules(shop),
			want: "order/blue/1 payment/blue/2", service: "order,payment"},
		{name: "only the one that was not listed first has it", instances: "order/green/1 payment/blue/2", rules: rules(shop),
			want: "payment/blue/2", service: "order,payment"},
		{name: "the rest is neutral", instances: "legacy/blue/1 payment//2 order/blue/3 payment/blue/4", rules: rules(shop),
			want: "order/blue/3 payment/blue/4", service: "order,payment"},
		{name: "decided by newer rules than these", instances: "order/blue/1 payment/blue/2 order/green/3", rules: rules(idle),
			want: "order/blue/1 payment/blue/2", service: "order,payment"},
		{name: "one of another active channel", instances: "order/blue/1 payment/green/2 stock/blue/3", rules: rules(shop, channel("goods", "stock")),
			want: "order/blue/1 payment/green/2 stock/blue/3", ambiguous: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := New(strings.Fields(c.instances), classify).Pick(c.rules, sdk.Caller{}, requestWithDecision("checkout", sdk.Blue), sdk.Decision{})
			if s := strings.Join(got.Instances, " "); s != c.want || got.Service != c.service || got.Ambiguous != c.ambiguous {
				t.Errorf("got %q, service %q, ambiguous %t; want %q, %q, %t", s, got.Service, got.Ambiguous, c.want, c.service, c.ambiguous)
			}
		})
	}
}

// TestCombinedServicesFollowRuleChanges uses one view with several rules, which put different services into the
// channel.
func TestCombinedServicesFollowRuleChanges(t *testing.T) {
	v := New(strings.Fields("order/blue/1 payment/blue/2 stock/blue/3"), classify)
	for range 2 {
		for services, want := range map[string]string{
			"order payment": "order/blue/1 payment/blue/2",
			"payment stock": "payment/blue/2 stock/blue/3",
			"stock":         "stock/blue/3",
		} {
			p := v.Pick(rules(channel("checkout", strings.Fields(services)...)), sdk.Caller{}, requestWithDecision("checkout", sdk.Blue), sdk.Decision{})
			if got := strings.Join(p.Instances, " "); got != want {
				t.Errorf("channel over %s: got %q, want %q", services, got, want)
			}
		}
	}
}

// TestPickTakesEveryInstanceOfTheColour checks lists with any mix of services. If services of the
// channel have live instances of the decided colour, the call may go to exactly these instances,
// whichever service they belong to.
func TestPickTakesEveryInstanceOfTheColour(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		color := rapid.SampledFrom([]string{"", "blue", "green"})
		service := rapid.SampledFrom([]string{"order", "payment", "cart", "legacy", ""})
		var list []string
		for i := range rapid.IntRange(1, 8).Draw(t, "instances") {
			list = append(list, fmt.Sprintf("%s/%s/%d", service.Draw(t, "service"), color.Draw(t, "color"), i))
		}
		members := rapid.SampledFrom([][]string{{"order"}, {"order", "payment"}, {"cart", "order", "payment"}}).Draw(t, "members")
		decided := rapid.SampledFrom(sdk.Colors[:]).Draw(t, "decided")
		var want []string
		live := map[sdk.Color]bool{}
		for _, x := range list {
			c := classify(x)
			if slices.Contains(members, c.Service) && c.Color != sdk.Neutral {
				live[c.Color] = true
			}
		}
		serving := decided
		if !live[serving] {
			serving = decided.Other()
		}
		for _, x := range list {
			c := classify(x)
			ours := slices.Contains(members, c.Service) && c.Color != sdk.Neutral
			if ours && c.Color == serving || !live[serving] && !ours {
				want = append(want, x)
			}
		}
		p := New(list, classify).Pick(rules(channel("checkout", members...)), sdk.Caller{}, requestWithDecision("checkout", decided), sdk.Decision{})
		if !slices.Equal(p.Instances, want) {
			t.Fatalf("%v of %q: went to %q, want %q", decided, list, p.Instances, want)
		}
	})
}

func TestPickAmongCombinedServicesAllocatesNothing(t *testing.T) {
	v := New(strings.Fields("order/blue/1 payment/blue/2 order/green/3"), classify)
	r, req := rules(channel("checkout", "order", "payment")), requestWithDecision("checkout", sdk.Blue)
	if n := testing.AllocsPerRun(100, func() {
		if len(v.Pick(r, sdk.Caller{}, req, sdk.Decision{}).Instances) != 2 {
			t.Fatal("wrong pick")
		}
	}); n != 0 {
		t.Errorf("%v allocations per pick, want 0", n)
	}
}
