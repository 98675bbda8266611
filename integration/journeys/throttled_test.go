package journeys_test

import (
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/devstack/conformance"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
)

func TestThrottledNacos(t *testing.T) {
	t.Parallel()
	limits := &nacos.RateLimits{Changes: 5, Reads: 30}
	s := nacos.RunT(t, nacos.Options{RateLimits: limits, Properties: map[string]string{rightsCache: "false"}}.WithLogin(5*time.Hour))
	t.Run("conformance", func(t *testing.T) {
		conformance.RunRefusals(t, *constant.NewServerConfig(s.Host(), uint64(s.Port())), nacos.Admin, nacos.AdminPassword)
	})
}
