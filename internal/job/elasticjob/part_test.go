package elasticjob

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// TestFollowAfterClose: a closed Drainer takes no client, because nothing would end its
// subscription.
func TestFollowAfterClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestCluster(t)
		w.close()
		client := sdktest.NewClient(t, sdk.Identity{Service: "order", Color: sdk.Blue}, w.source)
		if err := w.drainer.Follow(client); !errors.Is(err, errClosed) {
			t.Errorf("got %v, want %v", err, errClosed)
		}
		if f := w.drainer.followers.Of(sdk.Blue); f != nil {
			t.Error("the Drainer still has the client")
		}
		if err := client.Shutdown(t.Context()); err != nil {
			t.Error(err)
		}
	})
}
