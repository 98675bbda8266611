package bghttp

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestEntryLeavesItsBalancerAtADrainAndAtItsStop(t *testing.T) {
	t.Setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1")
	synctest.Test(t, func(t *testing.T) {
		ch := &sdk.Channel{
			APIVersion: sdk.APIVersion, Name: "shop", Revision: 1, State: sdk.Active, Services: []string{"web"},
			Share: sdk.PerColor[int]{Green: 1}, Stage: sdk.Both(sdk.Full),
		}
		source, _ := sdk.NewMemorySource(ch)
		client, err := sdk.NewClient(sdk.Identity{Service: "web", Color: sdk.Blue}, source, sdk.WithLastGoodFile(""))
		if err != nil {
			t.Fatal(err)
		}
		m := followBalancer(client)
		for _, stage := range []sdk.Stage{sdk.Registered, sdk.Out, sdk.Registered} {
			ch.Revision, ch.Stage.Blue = ch.Revision+1, stage
			text, _ := ch.Document()
			source.Put(sdk.ChannelDataID(ch.Name), text)
			synctest.Wait()
			if hasLeft := m.context().Err() != nil; hasLeft != (stage == sdk.Out) {
				t.Errorf("at stage %s: got hasLeft=%v", stage, hasLeft)
			}
		}
		began := time.Now()
		if err := client.Shutdown(context.Background()); err != nil || m.context().Err() == nil || time.Since(began) != balancerDelay {
			t.Errorf("got the error %v after %v, want none after %v", err, time.Since(began), balancerDelay)
		}
	})
}

func TestInvalidAssetPrefixIsRefused(t *testing.T) {
	for _, prefix := range []string{"", "assets/", "/assets/*"} {
		_, err := newPeers(nil, new(http.Server), nil, []tracing.MiddlewareOption{WithAssets(prefix)})
		if want := fmt.Sprintf("invalid prefix %q", prefix); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
