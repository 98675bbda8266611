package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// server is the Nacos of a run.
type server struct {
	address string
	config  constant.ServerConfig
	group   string // of rules, reports and services
	dir     string // for the files of nacos-sdk-go
	// rules is shared by all processes.
	rules      sdk.Source
	disconnect func() error

	configs *sharedConfigClient // nil: the run releases code
}

// openServer connects to the Nacos at address, or starts the built-in one if address is "".
func openServer(ctx context.Context, address string) (s *server, err error) {
	s = &server{address: address, disconnect: func() error { return nil }}
	if s.dir, err = os.MkdirTemp("", "bluegreen-release-"); err != nil {
		return nil, err
	}
	if address == "" {
		err = s.startBuiltIn()
	} else {
		err = s.connect(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, s.close())
	}
	return s, nil
}

func (s *server) startBuiltIn() error {
	dev, err := devstack.Start()
	if err == nil {
		s.address, s.config, s.group, s.rules, s.disconnect = dev.Addr(), dev.ServerConfig(), sdk.Group, rulestest.SourceOf(dev), dev.Close
	}
	return err
}

// connect uses a new group, so that the run changes no existing rules or services. One connection
// receives the pushes and passes them to all processes.
func (s *server) connect(ctx context.Context) error {
	host, portText, _ := net.SplitHostPort(s.address)
	port, err := strconv.ParseUint(portText, 10, 16)
	if err != nil || host == "" {
		return fmt.Errorf("invalid -nacos address %q: want host:port", s.address)
	}
	s.config, s.group = *constant.NewServerConfig(host, port), filepath.Base(s.dir)
	n, err := s.openClient(s.dir)
	if err != nil {
		return err
	}
	s.disconnect = func() error { return n.Close(context.WithoutCancel(ctx)) }
	mirror, err := sdk.NewMemorySource()
	if err != nil {
		return err
	}
	s.rules = mirror
	for _, dataID := range []string{catalog.Index, sdk.ChannelDataID(channelName), catalog.Pins + channelName} {
		mirror.Put(dataID, "")
		if _, err := n.Watch(dataID, func(text string) { mirror.Put(dataID, text) }); err != nil {
			return err
		}
	}
	_, err = n.Load(ctx, catalog.Index) // fails if the server is unreachable
	return err
}

func (s *server) openClient(dir string) (*nacos.Nacos, error) {
	return nacos.Open(nacos.Config{Address: s.address, Group: s.group, CacheDir: dir, LogDir: dir, Logger: discardLogger})
}

func (s *server) close() error { return errors.Join(s.disconnect(), os.RemoveAll(s.dir)) }
