package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strconv"
	"strings"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/config_client"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/examples/shop/internal/tally"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// The credentials for a real Nacos that requires a login. Child processes inherit them.
var nacosUser, nacosPassword = os.Getenv(nacos.EnvUsername), os.Getenv(nacos.EnvPassword)

func nacosConfig(address, group, cacheDir string) nacos.Config {
	return nacos.Config{Address: address, Group: group, CacheDir: cacheDir, Username: nacosUser, Password: nacosPassword}
}

// backend is the Nacos and the RocketMQ of the demo: those of the devstack, in this process, or
// real servers. The demo keeps all its documents and registrations in separate groups.
type backend struct {
	nacosAddr        string
	rulesGroup       string
	registryGroup    string
	embeddedNacos    *devstack.Server // nil with a real server
	nameServer       string           // of RocketMQ
	embeddedRocketMQ *rocketmq.Server // nil with a real server
	dir              string
}

// openBackend starts the Nacos of the devstack if addr is empty, and its RocketMQ if nameServer is
// empty. id distinguishes this run from others on the same server.
func openBackend(addr, nameServer, id, dir string) (*backend, error) {
	b := &backend{nacosAddr: addr, nameServer: nameServer, rulesGroup: "BLUE_GREEN_" + id, registryGroup: "SHOP_" + id, dir: dir}
	if nameServer == "" {
		broker, err := rocketmq.Start(rocketmq.WithLogger(slog.New(slog.DiscardHandler)))
		if err != nil {
			return nil, err
		}
		b.embeddedRocketMQ, b.nameServer = broker, broker.NameServerAddr()
	}
	if addr != "" {
		return b, nil
	}
	dev, err := devstack.Start(devstack.WithLogger(slog.New(slog.DiscardHandler)))
	if err != nil {
		return nil, err
	}
	b.embeddedNacos, b.nacosAddr = dev, dev.Addr()
	return b, nil
}

// describe describes the servers for the output.
func (b *backend) describe() string {
	name := "Nacos at " + b.nacosAddr + ", RocketMQ at " + b.nameServer
	if b.embeddedNacos != nil {
		name = "embedded " + name
	}
	return name
}

// registryWrites returns the registry writes that the devstack has recorded, by record and connection. A
// lost connection also loses its records, and the next connection must register them again. ok is
// false with a real server, which has no such journal.
func (b *backend) registryWrites() (writes []tally.RegistryWrite, ok bool) {
	if b.embeddedNacos == nil {
		return nil, false
	}
	for _, w := range b.embeddedNacos.Writes() {
		if w.Group == b.registryGroup && w.Type != devstack.WriteDeregister {
			writes = append(writes, tally.RegistryWrite{
				At: w.Time, Record: fmt.Sprintf("%s %s:%d on %s", w.Service, w.IP, w.Port, w.Conn),
				Note: fmt.Sprintf("enabled %v, weight %g, applied %v", w.Enabled, w.Weight, w.Applied),
			})
		}
	}
	return writes, true
}

// jobsGroup returns the group in which job/nacos stores the claims of jobs.
func (b *backend) jobsGroup() string { return b.rulesGroup + "_JOB" }

// close stops the devstack, or deletes the demo's documents from a real server.
func (b *backend) close(ctx context.Context) error {
	if b.embeddedRocketMQ != nil {
		defer func() { _ = b.embeddedRocketMQ.Close() }()
	}
	if b.embeddedNacos != nil {
		return b.embeddedNacos.Close()
	}
	return b.deleteDocuments(ctx)
}

// deleteDocuments deletes the demo's documents: its rules, and the metadata that dubbo-go has published. The
// instances disappear with their processes. The documents demo.shop.* in the group mapping stay, because all runs
// share them.
func (b *backend) deleteDocuments(ctx context.Context) error {
	client, err := b.newConfigClient()
	if err != nil {
		return err
	}
	defer client.CloseClient()
	var errs []error
	for _, group := range []string{b.rulesGroup, b.jobsGroup(), b.registryGroup} {
		for range 20 { // pages
			page, err := client.SearchConfig(vo.SearchConfigParam{Search: "blur", DataId: "*", Group: group, PageNo: 1, PageSize: 100})
			if err != nil || len(page.PageItems) == 0 || ctx.Err() != nil {
				errs = append(errs, err)
				break
			}
			for _, item := range page.PageItems {
				_, err := client.DeleteConfig(vo.ConfigParam{DataId: item.DataId, Group: group})
				errs = append(errs, err)
				// dubbo-go stores metadata twice. The second document has the revision as its group.
				if application, revision, ok := strings.Cut(item.DataId, ":"); ok && group == b.registryGroup {
					_, err := client.DeleteConfig(vo.ConfigParam{DataId: application, Group: revision})
					errs = append(errs, err)
				}
			}
		}
	}
	return errors.Join(errs...)
}

func (b *backend) newConfigClient() (config_client.IConfigClient, error) {
	host, portText, err := net.SplitHostPort(b.nacosAddr)
	if err != nil {
		return nil, fmt.Errorf("invalid Nacos address: %w", err)
	}
	port, err := strconv.ParseUint(portText, 10, 16)
	if err != nil {
		return nil, fmt.Errorf("invalid Nacos address: %w", err)
	}
	return clients.NewConfigClient(vo.NacosClientParam{
		ClientConfig: constant.NewClientConfig(constant.WithCacheDir(b.dir), constant.WithLogDir(b.dir),
			constant.WithUsername(nacosUser), constant.WithPassword(nacosPassword),
			constant.WithNotLoadCacheAtStart(true), constant.WithLogLevel("error")),
		ServerConfigs: []constant.ServerConfig{*constant.NewServerConfig(host, port)},
	})
}
