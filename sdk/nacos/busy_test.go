package nacos

import (
	"errors"
	"math"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

func TestFirstLoadWaitsForABusyServer(t *testing.T) {
	tier.Processes(t)
	for name, tt := range map[string]struct {
		refusals  int64
		timeout   time.Duration
		wantError bool
	}{
		"it registers the connection late": {6, eventually.Limit, false},
		"it never does":                    {math.MaxInt64, 300 * time.Millisecond, true},
	} {
		t.Run(name, func(t *testing.T) {
			srv, ctx := devstack.RunT(t), testContext(t)
			var reads atomic.Int64
			srv.Control("ConfigQueryRequest", func(devstack.Request) (bool, error) {
				if reads.Add(1) <= tt.refusals {
					return true, errors.New("Connection is unregistered")
				}
				return false, nil
			})
			cfg := testConfig(t, srv)
			cfg.Timeout = tt.timeout
			if _, err := open(t, cfg).Load(ctx, "busy"); (err != nil) != tt.wantError || ctx.Err() != nil {
				t.Errorf("got the error %v, context: %v; want an error before the context ends: %t", err, ctx.Err(), tt.wantError)
			}
		})
	}
}
