package verdict

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestEachChangedServiceHasItsOwnVerdict(t *testing.T) {
	call := func(method string, hasFailed bool) outcome.Request {
		return outcome.Request{Color: outcome.Color(blue), Name: method, HasFailed: hasFailed}
	}
	const (
		healthy = "healthy after # requests on blue, for 1 of 3 changed services; "
		tooFew  = "; too few requests for a verdict on risk"
	)
	for name, c := range map[string]struct {
		unchanged      []string
		users, testers []outcome.Request // of risk
		want           string
	}{
		"no calls":           {want: healthy + "1 of 4 operations; not tried: risk Block, risk Check, wallet"},
		"a user":             {users: []outcome.Request{call("Check", false)}, want: healthy + "2 of 4 operations; not tried: risk Block, wallet" + tooFew},
		"a tester":           {testers: []outcome.Request{call("/shop.Risk/Check", false)}, want: healthy + "2 of 4 operations; not tried: risk Block, wallet" + tooFew},
		"a tester's failure": {testers: []outcome.Request{call("check", true)}, want: healthy + "1 of 4 operations; only failures: risk check; not tried: risk Block, wallet" + tooFew},
		"only quiet changes": {unchanged: []string{"order", "risk"}, want: "undecided after # requests on blue; 0 of 1 operation; not tried: wallet"},
		"only a busy change": {unchanged: []string{"risk", "wallet"}, want: "healthy after # requests on blue, for 1 of 1 changed service; 1 of 1 operation"},
		"it fails only users": {
			users: []outcome.Request{call("Check", true)}, testers: []outcome.Request{call("Check", false)},
			want: "undecided after # requests on blue; 1 of 4 operations; only failures: risk Check; not tried: risk Block, wallet",
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := fleetsim.New(1, time.Unix(1_800_000_000, 0), 1, "auth", "order", "risk", "wallet")
			f.SetBlueShare(50)
			for _, r := range c.users {
				f.RandomProcess("risk", blue).Handle(r)
			}
			for _, r := range c.testers {
				f.RandomProcess("risk", blue).Counts().CountTest(&r)
			}
			for range 120 {
				f.SimulateSecond(20, func(color sdk.Color, seed uint32) {
					f.RandomProcess("order", color).Count(outcome.Call, "Place", color, seed, false, normalLatency)
				})
			}
			reports := f.Reports()
			for i := range reports {
				if reports[i].Identity.Service == "risk" {
					reports[i].Sections = map[string][]json.RawMessage{inventory.Section: {[]byte(`{"interfaces":{"shop.Risk":["Block","Check","block","check"]}}`)}}
				}
			}
			wantVerdict(t, Judge(Trial{Channel: f.Channel, New: blue, Reports: reports, Now: f.Now, Unchanged: append(c.unchanged, "auth")}), c.want)
		})
	}
}
