package devstack_test

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/nacosconformance"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

func TestRefusalsConform(t *testing.T) {
	tier.Processes(t)
	srv := devstack.RunT(t)
	srv.RequireLogin("ann", "secret")
	srv.Throttle("", 2)
	nacosconformance.RunRefusals(t, srv.ServerConfig(), "ann", "secret")
}

func TestSlowLoginsConform(t *testing.T) {
	tier.Processes(t)
	const delay = 1250 * time.Millisecond
	srv := devstack.RunT(t)
	srv.RequireLogin("ann", "secret")
	srv.Stall(devstack.Login, delay)
	nacosconformance.RunSlowLogins(t, srv.ServerConfig(), "ann", "secret", delay)
}
