package devstack_test

import (
	"context"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/nacosconformance"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// inProcessAdmin reads the instances from the server itself, so that it works while connections are
// refused.
type inProcessAdmin struct {
	nacosconformance.Admin
	srv *devstack.Server
}

func (d inProcessAdmin) Instances(_ context.Context, s nacosconformance.Service) ([]model.Instance, error) {
	return d.srv.Namespace(s.Namespace).Instances(s.Group, s.Name), nil
}

func TestConformance(t *testing.T) {
	tier.Processes(t)
	delay := soak.Pick(30*time.Millisecond, devstack.DefaultPushDelay)
	srv := devstack.RunT(t, devstack.WithPushDelay(delay))
	nacosconformance.Run(t, nacosconformance.Target{
		Servers: []constant.ServerConfig{srv.ServerConfig()},
		Admin:   inProcessAdmin{nacosconformance.HTTPAdmin(srv.Addr()), srv},
		Cut: func(_ testing.TB, during func()) {
			srv.Refuse(true)
			defer srv.Refuse(false)
			during()
		},
		Restart: func(t testing.TB) {
			if err := srv.Restart(100 * time.Millisecond); err != nil {
				t.Errorf("restart: %v", err)
			}
		},
		HTTP:      srv.Addr(),
		PassTime:  srv.StepClock,
		PushDelay: delay,
		// TestSilentClientIsEjected in internal/nacoswire tests it without the wait of half a
		// minute.
		SkipEjection: !soak.On(),
	})
}
