package rmq5_test

import (
	"context"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) {
	// Started by a dependency of the client.
	leakcheck.Main(m)
}

const waitLimit = time.Minute

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func awaitCondition(t *testing.T, what string, holds func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waitLimit)
	defer cancel()
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for !holds() {
		select {
		case <-tick.C:
		case <-ctx.Done():
			t.Fatalf("timed out after %v waiting until: %s", waitLimit, what)
		}
	}
}
