package bghttp

import (
	"context"
	"os"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/process/stopphase"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// balancerDelay is how long an entry in Kubernetes serves after SIGTERM. An ingress learns of the end of a
// pod later than the pod does.
const balancerDelay = 5 * time.Second

// membership tracks whether an entry belongs into its load balancer.
type membership struct {
	current atomic.Pointer[context.Context]
	leave   context.CancelFunc // only the subscriber of the rules uses it
}

// followBalancer returns a membership that ends while the colour of the process is drained, and when it stops.
func followBalancer(client *sdk.Client) *membership {
	own, m := client.Identity(), &membership{}
	running, stop := context.WithCancel(context.Background())
	m.join(running)
	client.Subscribe(func(rules *sdk.Rules) { // ends with the client
		if own.Color != sdk.Neutral && rules.ActiveChannel(own.Service).DrainedColor() == own.Color {
			m.leave()
		} else if m.context().Err() != nil {
			m.join(running)
		}
	})
	client.OnShutdown(stopphase.Deregister, "load balancer", func(ctx context.Context) error {
		stop()
		if os.Getenv("KUBERNETES_SERVICE_HOST") != "" && !client.Process().Mode.IsLocal {
			pause.For(ctx, balancerDelay)
		}
		return nil
	})
	return m
}

func (m *membership) join(running context.Context) {
	ctx, leave := context.WithCancel(running)
	m.leave = leave
	m.current.Store(&ctx)
}

func (m *membership) context() context.Context { return *m.current.Load() }
