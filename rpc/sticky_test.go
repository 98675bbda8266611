package rpc_test

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/rpc"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// publish writes channels to the devstack like control does.
func publish(t *testing.T, dev *devstack.Server, index int64, channels ...*sdk.Channel) {
	t.Helper()
	ix := &sdk.Index{APIVersion: sdk.APIVersion, Revision: index, Channels: map[string]int64{}}
	zero := sdk.Duration(0)
	ix.Settings.JitterMax = &zero
	for _, ch := range channels {
		doc, err := ch.Document()
		if err != nil {
			t.Fatal(err)
		}
		ix.Channels[ch.Name] = ch.Revision
		put(t, dev, sdk.ChannelDataID(ch.Name), doc)
	}
	doc, err := ix.Document()
	if err != nil {
		t.Fatal(err)
	}
	put(t, dev, catalog.Index, doc)
}

func put(t *testing.T, dev *devstack.Server, dataID, doc string) {
	t.Helper()
	if err := dev.Publish(sdk.Group, dataID, doc); err != nil {
		t.Fatal(err)
	}
}

func activeChannel(name string, revision int64, blue, green int, services ...string) *sdk.Channel {
	return &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: name, Revision: revision, State: sdk.Active, Services: services,
		Share: sdk.PerColor[int]{Blue: blue, Green: green}, Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	}
}

func TestRequestsKeepTheirColour(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 3, "order", "payment"))
	w.startBlueAndGreen("payment")
	w.start("pricing", "", "x.payment") // outside the channel
	blue, green := w.startBlueAndGreen("order", "x.payment", "x.pricing")
	gateway := w.startGateway(1, "x.order")
	w.awaitConverged(1, blue, green)
	requests := soak.Pick(100, 1000)
	got := gateway.Call("x.order", "x.payment;x.pricing(x.payment);x.payment", requests, 8)
	if len(got.Errors) > 0 {
		t.Fatalf("failed calls: %v", got.Errors)
	}
	wantSticky(t, got)
	wantShare(t, repliesByColor(got), 0.25)
	if s := gateway.State().Channels[0]; s.InFlight != (sdk.PerColor[int64]{}) || s.Starts.Blue+s.Starts.Green != int64(requests) {
		t.Errorf("counted %+v in flight and %+v started, want none and %d", s.InFlight, s.Starts, requests)
	}
	one := gateway.CallInOneRequest("x.order", "x.payment", 50, 5)
	if len(one.Replies) != 1 || len(one.Errors) > 0 {
		t.Errorf("one request's calls went to %v (errors %v), want one tree", one.Replies, one.Errors)
	}
}

func TestRequestsKeepTheirColourWithoutShortcut(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 0, 1, "order"))
	blue, green := w.start("order", "blue"), w.start("order", "green")
	cfg := w.config("gateway", "", "x.order")
	cfg.Env = append(cfg.Env, rpc.EnvShortcut+"=false")
	gateway := w.launch(cfg)
	w.awaitConverged(1, blue, green, gateway)
	got := gateway.Call("x.order", "", 20, 2)
	wantSticky(t, got)
	if c := repliesByColor(got); c.Green != 20 {
		t.Errorf("got %+v, want all 20 calls in green", c)
	}
	if !strings.Contains(gateway.Log(), "shortcut is disabled") {
		t.Errorf("the log does not say that the shortcut is disabled: %s", gateway.Log())
	}
}
