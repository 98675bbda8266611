package main

import (
	"context"
	"strings"
	"sync"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/config_client"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/bgconfig"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// configDataID is the document of a run with -config. Its content is a version.
const configDataID = "shop.txt"

// plan returns the plan of the run.
func (s *server) plan() string {
	if s.configs == nil {
		return releasePlan
	}
	return strings.Replace(releasePlan, "deploy: {command: none}", "config: [{dataId: "+configDataID+", group: "+s.group+", file: "+configDataID+"}]", 1)
}

// Client implements [bgconfig.App].
func (p *process) Client() *sdk.Client { return p.client }

// OnNacos implements [bgconfig.App]. A wrapped client does not need it.
func (*process) OnNacos(func(nacos.Config) error) {}

// followConfig makes the process reload the document.
func (p *process) followConfig() error {
	configs := bgconfig.Wrap(p, p.cluster.configs, bgconfig.WithReload(nil))
	return configs.ListenConfig(vo.ConfigParam{DataId: configDataID, Group: p.cluster.group, OnChange: func(_, _, _, content string) {
		p.hasNewConfig.Store(content == newVersion)
	}})
}

// sharedConfigClient reads each content from Nacos once for all processes, for the same reason as [server.rules].
type sharedConfigClient struct {
	config_client.IConfigClient

	nacos  *nacos.Nacos
	mu     sync.Mutex // held during a read
	mirror *store.Memory
}

// publishConfig creates the document, and returns a client for it.
func publishConfig(ctx context.Context, n *nacos.Nacos) (*sharedConfigClient, error) {
	c := &sharedConfigClient{nacos: n, mirror: store.NewMemory()}
	if _, err := n.Watch(configDataID, func(content string) { c.mirror.Put(configDataID, content) }); err != nil {
		return nil, err
	}
	return c, n.Publish(ctx, configDataID, "v1", "")
}

func (c *sharedConfigClient) GetConfig(p vo.ConfigParam) (string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	content, err := c.mirror.Load(context.Background(), p.DataId)
	if content == "" {
		if content, err = c.nacos.Load(context.Background(), p.DataId); content != "" {
			c.mirror.Put(p.DataId, content)
		}
	}
	return content, err
}

func (c *sharedConfigClient) ListenConfig(p vo.ConfigParam) error {
	_, err := c.mirror.Watch(p.DataId, func(content string) { p.OnChange("", p.Group, p.DataId, content) })
	return err
}

func (*sharedConfigClient) CancelListenConfig(vo.ConfigParam) error { return nil }
