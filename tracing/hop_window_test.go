package tracing

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/request/hop"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestHopsAreAcceptedOnlyAroundARelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ch := &sdk.Channel{APIVersion: sdk.APIVersion, Name: "shop", Revision: 1, State: sdk.Idle, Services: []string{"web"}, Share: sdk.Both(1), Stage: sdk.Both(sdk.Full)}
		source, _ := sdk.NewMemorySource(ch)
		client, err := sdk.NewClient(sdk.Identity{Service: "web", Color: sdk.Blue}, source, sdk.WithLastGoodFile(""))
		if err != nil {
			t.Fatal(err)
		}
		defer client.Shutdown(context.Background())
		publish := func(state sdk.State) {
			ch.Revision, ch.State = ch.Revision+1, state
			text, _ := ch.Document()
			source.Put(sdk.ChannelDataID("shop"), text)
		}
		window := followReleases(client, new(hop.Link))
		expect := func(when string, want bool) {
			synctest.Wait()
			if got := window.admits(t.Context(), hop.Ticket{Decisions: "#1~shop:b:2"}); got != want {
				t.Errorf("%s: got %t, want %t", when, got, want)
			}
			synctest.Wait()
		}
		expect("before the release", false)
		time.AfterFunc(maxHopRulesWait/2, func() { publish(sdk.Active) })
		expect("when the sender has the rules first", true)
		publish(sdk.Idle)
		time.Sleep(hopGracePeriod - time.Second)
		expect("soon after the release", true)
		time.Sleep(time.Second)
		expect("later", false)
	})
}
