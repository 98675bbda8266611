package nacos

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/coordtest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

func testConfig(t testing.TB, srv *devstack.Server) nacos.Config {
	return nacos.Config{Address: srv.Addr(), CacheDir: tempdir.New(t), Timeout: 2 * time.Second, Logger: slog.New(slog.DiscardHandler)}
}

// open returns a coordinator that is closed at the end of the test.
func open(t testing.TB, cfg nacos.Config) *Coordinator {
	t.Helper()
	c, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), eventually.Limit)
		defer cancel()
		if err := c.Close(ctx); err != nil {
			t.Errorf("close: %v", err)
		}
	})
	return c
}

func TestCoordinator(t *testing.T) {
	tier.Processes(t)
	srv := devstack.RunT(t)
	coordtest.Run(t, coordtest.Target{
		Open:   func(t testing.TB) job.Coordinator { return open(t, testConfig(t, srv)) },
		Rounds: soak.Pick(2, 5),
		Cut: func(_ testing.TB, during func()) {
			srv.Refuse(true)
			defer srv.Refuse(false)
			during()
		},
		Restart: func(t testing.TB) {
			if err := srv.Restart(500 * time.Millisecond); err != nil {
				t.Fatal(err)
			}
		},
	})
}
