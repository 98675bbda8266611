package sdk

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
)

func TestListsOfAnUnrelatedChannelAreLoadedOnDemand(t *testing.T) {
	friends := withEntryRules(EntryRule{Name: "friends", Color: Blue, When: []condition.Condition{{Attribute: "user", List: "friends"}}})
	otherTeam := func(revision int64, unrelated ...string) *Channel {
		return channel(withName("shop", "stock"), withRevision(revision), friends, func(c *Channel) { c.Reporting = &Reporting{Unrelated: unrelated} })
	}
	ann := Request{Attributes: attributes("user", "ann")}
	for name, c := range map[string]struct {
		change func(*testClient)
		loads  int
	}{
		"nothing changes":              {func(*testClient) {}, 0},
		"a request without attributes": {func(w *testClient) { w.client.Rules().DecideRoot(Caller{}, Request{}, nil) }, 0},
		"a request with attributes":    {func(w *testClient) { w.client.Rules().DecideRoot(Caller{}, ann, nil) }, 1},
		"the service becomes a caller": {func(w *testClient) { w.publish(otherTeam(2)) }, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newTestClient(t, otherTeam(1, blueOrderIdentity.Service))
				putList(t, w.source.MemorySource, 1, "ann")
				w.start()
				defer w.stop()
				w.wantRevision(1)
				c.change(w)
				w.wantProblem("")
				if c.loads > 0 {
					if got := w.client.Rules().DecideRoot(Caller{}, ann, nil)[0].Reason; got != "entry:friends" {
						t.Errorf("got the reason %s, want the rule with the list", got)
					}
				}
				time.Sleep(time.Hour)
				if loads, watches := w.source.loadCount(ListDataID("friends")), w.source.watcherCount(ListDataID("friends")); loads != c.loads || watches != c.loads {
					t.Errorf("got %d loads and %d watches, want %d of each", loads, watches, c.loads)
				}
			})
		})
	}
}
