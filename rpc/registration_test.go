package rpc_test

import (
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/regsuite"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

func TestRegistration(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	dev := devstack.RunT(t)
	regsuite.Run(t, regsuite.Target{
		Addr: dev.Addr(), Server: dev.ServerConfig(), Restarts: soak.Pick(2, 6),
		ListInstances: func(_ *testing.T, service string) []model.Instance { return dev.Instances("DEFAULT_GROUP", service) },
		CutConnections: func(t *testing.T) {
			if err := dev.Restart(time.Second); err != nil {
				t.Fatal(err)
			}
		},
	})
}
