package mq_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// The gate health gets the handler calls of all groups of a subscription under its base group.
func TestFailedHandlersAreCounted(t *testing.T) {
	source, err := sdk.NewMemorySource(&sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "shop", Revision: 1, State: sdk.Active, Services: []string{"stock"}, WhenEmpty: sdk.UseOther,
		Share: sdk.Both(1), Stage: sdk.Both(sdk.Full),
	})
	if err != nil {
		t.Fatal(err)
	}
	client := sdktest.NewClient(t, sdk.Identity{Service: "stock", Color: sdk.Blue}, source)
	if err := client.WaitLoaded(t.Context()); err != nil {
		t.Fatal(err)
	}
	sdktest.Outcomes(t, client, "shop")
	seed := 0
	for _, group := range []string{"orders", mq.GroupOf("orders", sdk.Blue)} {
		for _, handler := range []func(context.Context) bool{
			func(context.Context) bool { return true }, func(context.Context) bool { return false }, func(context.Context) bool { panic("bug") },
		} {
			seed++
			ctx, trail := tracing.New(client).Receive(t.Context(), fmt.Sprintf("#%d~shop:b:1", seed), true)
			mq.NewCalls(client, group, nil).Handle(ctx, trail, mq.Delivery{Topic: "paid", Messages: 1}, handler)
			ctx, trail = tracing.New(client).Receive(t.Context(), fmt.Sprintf("#%d~shop:b:1", 100+seed), true)
			mq.NewCalls(client, group, nil).Handle(ctx, trail, mq.Delivery{Topic: "paid", Messages: 1, IsRetry: true}, handler)
		}
	}
	if got, want := sdktest.Outcomes(t, client, "shop"), "message orders (base) paid blue 2/3, message orders paid blue 2/3"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A handler that began before the release has no trail.
func TestHandlerWithoutDecisionsIsInFlight(t *testing.T) {
	source, err := sdk.NewMemorySource(&sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "shop", Revision: 1, State: sdk.Active, Services: []string{"stock"}, WhenEmpty: sdk.UseOther,
		Share: sdk.PerColor[int]{Green: 1}, Stage: sdk.Both(sdk.Full),
	})
	if err != nil {
		t.Fatal(err)
	}
	client := sdktest.NewClient(t, sdk.Identity{Service: "stock", Color: sdk.Blue}, source)
	client.WaitFor(t.Context(), "shop", 1)
	var got sdk.ChannelReport
	mq.NewCalls(client, "orders", nil).Handle(t.Context(), nil, mq.Delivery{Messages: 1}, func(context.Context) bool {
		got = client.State().Channels[0]
		return true
	})
	if got.InFlight.Blue != 1 || fmt.Sprint(got.Tasks) != "[mq orders]" {
		t.Errorf("got %+v in flight with the names %q, want 1 blue with mq orders", got.InFlight, got.Tasks)
	}
}
