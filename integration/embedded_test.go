package integration_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"

	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/sdk"
	sdknacos "github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// A cluster with embedded storage serves the content of refused publishes, even with one member.
func TestRacesOnEmbeddedStorageHaveOneWinner(t *testing.T) {
	if !soak.On() {
		t.Skip("runs in the long form, because it starts a server of its own")
	}
	t.Parallel()
	server := nacos.RunClusterT(t, 1, nacos.Options{})[0]
	clients := make([]*sdknacos.Nacos, 4)
	for i := range clients {
		n, err := sdknacos.Open(sdknacos.Config{Address: server.Addr(), Username: login.User, Password: login.Password, Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = n.Close(context.WithoutCancel(t.Context())) })
		eventually.True(t, "the self-test passes", func() bool { return n.SelfTest(t.Context()) == nil })
		clients[i] = n
	}
	reader, writers := clients[0], clients[1:]
	for _, id := range []string{sdk.ChannelDataID("shop"), "job.claim"} {
		current := ""
		for round := range 5 {
			errs := make([]error, len(writers))
			var race sync.WaitGroup
			for i, n := range writers {
				race.Go(func() { errs[i] = n.Swap(t.Context(), id, fmt.Sprint(round, i), current) })
			}
			race.Wait()
			winner := slices.Index(errs, nil)
			for i, err := range errs {
				if winner < 0 || i != winner && !errors.Is(err, sdk.ErrConflict) {
					t.Fatalf("%s, round %d: got %v, want one success and conflicts", id, round, errs)
				}
			}
			current = fmt.Sprint(round, winner)
			eventually.True(t, "readers get the winner's content", func() bool {
				got, _ := reader.Load(t.Context(), id)
				return got == current
			})
		}
	}
}
