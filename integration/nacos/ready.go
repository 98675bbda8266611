package nacos

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/config_client"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
)

// probeGroup and probeName identify the records that the readiness probe writes and deletes.
const (
	probeGroup = "BLUEGREEN_INTEGRATION"
	probeName  = "readiness-probe"
)

// probeInterval is the interval between two writes while the probe waits for a push.
const probeInterval = time.Second

// awaitProbePushes waits until a naming push and a config push have arrived.
func (s *Server) awaitProbePushes(ctx context.Context) error {
	dir, err := os.MkdirTemp(s.homeDir, "probe-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	param := vo.NacosClientParam{
		ClientConfig: &constant.ClientConfig{
			TimeoutMs: 3000, NotLoadCacheAtStart: true, DisableUseSnapShot: true, LogLevel: "error",
			LogDir: filepath.Join(dir, "log"), CacheDir: filepath.Join(dir, "cache"),
		},
		ServerConfigs: []constant.ServerConfig{*constant.NewServerConfig(s.Host(), uint64(s.port))},
	}
	if s.opts.Client != nil {
		s.opts.Client(param.ClientConfig)
	}
	if err := s.awaitNamingPush(ctx, param); err != nil {
		return err
	}
	return s.awaitConfigPush(ctx, param)
}

func (s *Server) awaitNamingPush(ctx context.Context, param vo.NacosClientParam) error {
	watcher, err := clients.NewNamingClient(param)
	if err != nil {
		return err
	}
	defer watcher.CloseClient()
	writer, err := clients.NewNamingClient(param)
	if err != nil {
		return err
	}
	defer writer.CloseClient()
	pushed := make(chan struct{}, 1)
	var subscribing atomic.Bool // the answer to a subscription is not a push
	subscription := &vo.SubscribeParam{ServiceName: probeName, GroupName: probeGroup, SubscribeCallback: func(list []model.Instance, _ error) {
		if len(list) > 0 && !subscribing.Load() {
			notifyNonBlocking(pushed)
		}
	}}
	defer func() { _ = watcher.Unsubscribe(subscription) }()
	write := func(i int) error {
		// The server refuses a subscription until the client has logged in, and the client hides
		// this. So each round subscribes again.
		subscribing.Store(true)
		_ = watcher.Subscribe(subscription)
		subscribing.Store(false)
		return registerProbeInstance(writer, i)
	}
	defer func() {
		_, _ = writer.DeregisterInstance(vo.DeregisterInstanceParam{Ip: s.Host(), Port: 1, ServiceName: probeName, GroupName: probeGroup, Ephemeral: true})
	}()
	if err := writeUntilPushed(ctx, pushed, write); err != nil {
		return fmt.Errorf("the readiness probe received no naming push: %w", err)
	}
	return nil
}

func registerProbeInstance(writer naming_client.INamingClient, i int) error {
	_, err := writer.RegisterInstance(vo.RegisterInstanceParam{
		Ip: "127.0.0.1", Port: 1, ServiceName: probeName, GroupName: probeGroup,
		Weight: float64(i + 1), Enable: true, Healthy: true, Ephemeral: true,
	})
	return err
}

func (s *Server) awaitConfigPush(ctx context.Context, param vo.NacosClientParam) error {
	client, err := clients.NewConfigClient(param)
	if err != nil {
		return err
	}
	defer client.CloseClient()
	pushed := make(chan struct{}, 1)
	key := vo.ConfigParam{DataId: probeName, Group: probeGroup}
	listen := key
	listen.OnChange = func(_, _, _, _ string) { notifyNonBlocking(pushed) }
	if err := client.ListenConfig(listen); err != nil {
		return err
	}
	defer func() {
		_ = client.CancelListenConfig(key)
		_, _ = client.DeleteConfig(key)
	}()
	if err := writeUntilPushed(ctx, pushed, func(i int) error { return publishProbeConfig(client, key, i) }); err != nil {
		return fmt.Errorf("the readiness probe received no config push: %w", err)
	}
	return nil
}

func publishProbeConfig(client config_client.IConfigClient, key vo.ConfigParam, i int) error {
	key.Content = fmt.Sprintf("readiness probe %d at Unix time %d ns", i, time.Now().UnixNano())
	_, err := client.PublishConfig(key)
	return err
}

// writeUntilPushed repeats write until a push arrives.
func writeUntilPushed(ctx context.Context, pushed <-chan struct{}, write func(i int) error) error {
	tick := time.NewTicker(probeInterval)
	defer tick.Stop()
	for i := 0; ; i++ {
		last := write(i)
		select {
		case <-pushed:
			return nil
		case <-tick.C:
		case <-ctx.Done():
			return errors.Join(context.Cause(ctx), last)
		}
	}
}

func notifyNonBlocking(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
