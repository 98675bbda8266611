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
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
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
	addr          string
	rulesGroup    string
	registryGroup string
	dev           *devstack.Server // nil with a real server
	nameServer    string           // of RocketMQ
	mq            *rocketmq.Server // nil with a real server
	dir           string
}

// openBackend starts the Nacos of the devstack if addr is empty, and its RocketMQ if nameServer is
// empty. id distinguishes this run from others on the same server.
func openBackend(addr, nameServer, id, dir string) (*backend, error) {
	b := &backend{addr: addr, nameServer: nameServer, rulesGroup: "BLUE_GREEN_" + id, registryGroup: "SHOP_" + id, dir: dir}
	if nameServer == "" {
		broker, err := rocketmq.Start(rocketmq.WithLogger(slog.New(slog.DiscardHandler)))
		if err != nil {
			return nil, err
		}
		b.mq, b.nameServer = broker, broker.NameServerAddr()
	}
	if addr != "" {
		return b, nil
	}
	dev, err := devstack.Start(devstack.WithLogger(slog.New(slog.DiscardHandler)))
	if err != nil {
		return nil, err
	}
	b.dev, b.addr = dev, dev.Addr()
	return b, nil
}

// name describes the servers for the output.
func (b *backend) name() string {
	name := "Nacos at " + b.addr + ", RocketMQ at " + b.nameServer
	if b.dev != nil {
		name = "the devstack's " + name
	}
	return name
}

// writes returns the registry writes that the devstack has recorded, by record and connection. A
// lost connection also loses its records, and the next connection must register them again. ok is
// false with a real server, which has no such journal.
func (b *backend) writes() (writes []tally.Write, ok bool) {
	if b.dev == nil {
		return nil, false
	}
	for _, w := range b.dev.Writes() {
		if w.Group == b.registryGroup && w.Type != devstack.WriteDeregister && strings.HasPrefix(w.Service, "providers:") {
			writes = append(writes, tally.Write{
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
	if b.mq != nil {
		defer func() { _ = b.mq.Close() }()
	}
	if b.dev != nil {
		return b.dev.Close()
	}
	return b.clean(ctx)
}

// clean deletes the demo's documents: its rules, and the documents that dubbo-go has published for
// its interfaces. The instances disappear with their processes.
func (b *backend) clean(ctx context.Context) error {
	client, err := b.configClient()
	if err != nil {
		return err
	}
	defer naming.CloseConfig(client)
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
			}
		}
	}
	return errors.Join(errs...)
}

func (b *backend) configClient() (config_client.IConfigClient, error) {
	host, portText, err := net.SplitHostPort(b.addr)
	if err != nil {
		return nil, fmt.Errorf("address of Nacos: %w", err)
	}
	port, err := strconv.ParseUint(portText, 10, 16)
	if err != nil {
		return nil, fmt.Errorf("address of Nacos: %w", err)
	}
	return clients.NewConfigClient(vo.NacosClientParam{
		ClientConfig: constant.NewClientConfig(constant.WithCacheDir(b.dir), constant.WithLogDir(b.dir),
			constant.WithUsername(nacosUser), constant.WithPassword(nacosPassword),
			constant.WithNotLoadCacheAtStart(true), constant.WithLogLevel("error")),
		ServerConfigs: []constant.ServerConfig{*constant.NewServerConfig(host, port)},
	})
}
