package naming

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/nacos/private"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
)

func TestClientsWorkWithoutPrivatePartsOfUnknownVersion(t *testing.T) {
	known, logger := private.Library, slog.Default()
	defer func() { private.Library = known; slog.SetDefault(logger) }()
	private.Library = known.WithOtherShape()
	var log strings.Builder
	slog.SetDefault(slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn})))

	servers, dir := []constant.ServerConfig{devstack.RunT(t).ServerConfig()}, tempdir.New(t)
	config := constant.ClientConfig{TimeoutMs: 30_000, CacheDir: dir, LogDir: dir, NotLoadCacheAtStart: true}
	c, err := Open(servers, config)
	if err != nil {
		t.Fatal(err)
	}
	c.ReconnectOnlyWhenPeerConnected(func() bool { return false })
	eventually.True(t, "the client registers", func() bool {
		ok, _ := c.RegisterInstance("order", "g", model.Instance{Ip: "127.0.0.1", Port: 1, Weight: 1, Ephemeral: true})
		return ok && IsConnected(c.Proxy)
	})
	if private.ConnectionOf(c.Proxy) != nil {
		t.Error("private parts of an unknown version are accessible")
	}
	c.Close()

	configClient, err := clients.NewConfigClient(vo.NacosClientParam{ServerConfigs: servers, ClientConfig: &config})
	if err != nil {
		t.Fatal(err)
	}
	defer configClient.CloseClient()
	if IsConfigDisconnected(configClient) {
		t.Error("the config client counts as disconnected")
	}
	if got := strings.Count(log.String(), "module="+known.Module+" version="); got != 1 {
		t.Errorf("got %d warnings, want 1: %s", got, &log)
	}
}
