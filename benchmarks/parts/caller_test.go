package parts

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/registry/balance"
	"github.com/bluegreen-go/bluegreen/internal/registry/route/view"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// callerState contains the rules of a caller during several releases, and a request that was decided for
// blue.
type callerState struct {
	client  *sdk.Client
	rules   *sdk.Rules
	caller  sdk.Caller
	request sdk.Request
}

func newActiveChannels(n int) []*sdk.Channel {
	all := make([]*sdk.Channel, n)
	for i := range all {
		all[i] = &sdk.Channel{
			APIVersion: sdk.APIVersion, Name: fmt.Sprint("channel-", i), Revision: 1, State: sdk.Active, Services: []string{fmt.Sprint("service-", i)},
			Share: sdk.Both(1), Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
		}
	}
	return all
}

func newCallerState(t *testing.T, n int) *callerState {
	t.Helper()
	source, err := sdk.NewMemorySource(newActiveChannels(n)...)
	if err != nil {
		t.Fatal(err)
	}
	c, err := sdk.NewClient(sdk.Identity{Service: "gateway"}, source, sdk.WithLastGoodFile(""))
	if err == nil {
		err = c.WaitLoaded(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Shutdown(context.Background()) })
	return &callerState{c, c.Rules(), sdk.Caller{Service: "gateway"}, sdk.Request{Carried: []sdk.Decision{{Channel: "channel-0", Color: sdk.Blue, Revision: 1}}}}
}

func instanceWeight(i int) int { return 50 + i%5*50 }

// instance is an instance of the first channel's service. It is shared by consecutive lists.
type instance struct {
	color  sdk.Color
	weight int64
	load   balance.Load
}

func newInstances(n int) []*instance {
	all := make([]*instance, n)
	for i := range all {
		all[i] = &instance{color: sdk.Colors[i%2], weight: int64(instanceWeight(i))}
	}
	return all
}

// buildView returns a view of the instances. It calls each for every list of the view, with the
// weights.
func buildView(all []*instance, each func([]*instance, *balance.List)) *view.View[*instance] {
	v := view.New(all, func(i *instance) view.Class { return view.Class{Service: "service-0", Color: i.color} })
	v.Lists(func(list []*instance) {
		of := make([]balance.Instance, len(list))
		for i, x := range list {
			of[i] = balance.Instance{Weight: x.weight, Load: &x.load}
		}
		each(list, balance.NewList(of, time.Time{}))
	})
	return v
}
