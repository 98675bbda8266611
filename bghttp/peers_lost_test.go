package bghttp

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcolor"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestEntryForwardsOnlyProbesToALostColourThatFails(t *testing.T) {
	for whenEmpty, want := range map[sdk.WhenEmpty]int{sdk.UseOther: 1, sdk.Fail: 300} {
		synctest.Test(t, func(t *testing.T) {
			source, err := sdk.NewMemorySource(&sdk.Channel{
				APIVersion: sdk.APIVersion, Name: "shop", Revision: 1, State: sdk.Active, Services: []string{"web"},
				Share: sdk.Both(1), Stage: sdk.Both(sdk.Full), WhenEmpty: whenEmpty,
			})
			if err != nil {
				t.Fatal(err)
			}
			p := &peers{client: sdktest.NewClient(t, sdk.Identity{Service: "web", Color: sdk.Blue}, source), lost: &lostcolor.Breaker{}}
			synctest.Wait()
			metadata := map[string]string{registry.KeyService: "web", registry.KeyColor: "green", secretKey: "secret"}
			p.setInstances([]model.Instance{{Ip: "10.0.0.1", Port: 80, Enable: true, Healthy: true, Metadata: metadata}})
			p.lost.Set(p, []lostcolor.Loss{{Service: "web", Color: outcome.Color(sdk.Green), HasAlternative: true}})
			got := 0 // of the 300 requests in the last 30 s
			for i := range 900 {
				if len(p.ofOtherColor()) > 0 {
					if p.lost.Count("web", outcome.Color(sdk.Green), true); i >= 600 {
						got++
					}
				}
				time.Sleep(100 * time.Millisecond)
				p.lost.Update(time.Now())
			}
			if got != want {
				t.Errorf("whenEmpty %v: got %d forwarded requests, want %d", whenEmpty, got, want)
			}
		})
	}
}
