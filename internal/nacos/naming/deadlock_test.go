package naming_test

import (
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/test/namingtest"
	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

func TestClientRecoversFromDeadlock(t *testing.T) {
	tier.Processes(t)
	dev, dir := devstack.RunT(t), tempdir.New(t)
	c, err := naming.Open([]constant.ServerConfig{dev.ServerConfig()}, constant.ClientConfig{TimeoutMs: 5000, CacheDir: dir, LogDir: dir, NotLoadCacheAtStart: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	namingtest.CheckRecovery(t, dev, c.Proxy)
}
