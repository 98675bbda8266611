package store

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// A caller that does not see all instances of one idle channel does not block other channels.
func TestFinishWaitsForItsOwnChannel(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		gateway := w.startRelease()
		w.Clients[gateway].AddPart("rpc", sdk.PartFunc(func(ch *sdk.Channel) []sdk.Blocker {
			if ch.Name == "a" {
				return []sdk.Blocker{wiretext.NoInstance.New("a/blue")}
			}
			return nil
		}))
		for _, name := range []string{"a", "b", "b2", "b3", "b4"} {
			if _, err := w.store.Create(w.ctx, name, []string{name}); err != nil {
				t.Fatal(err)
			}
		}
		<-time.After(time.Minute)
		if _, err := w.store.Finish(w.ctx, "checkout"); err != nil {
			t.Errorf("finish: %v", err)
		}
		if log := w.eventLog(); strings.Contains(log, "does not know the channel") {
			t.Errorf("want every process to know checkout:\n%s", log)
		}
	})
}
