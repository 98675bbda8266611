package rmq5

import (
	"context"
	"fmt"
	"net"
	"testing"

	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// serveVersion answers each request with the version and with a route that leads to itself.
func serveVersion(l net.Listener, version int) {
	route := fmt.Appendf(nil, `{"brokerDatas":[{"brokerName":"a","brokerAddrs":{"0":%q}}],"queueDatas":[{"brokerName":"a","readQueueNums":1,"perm":6}]}`, l.Addr())
	for c, err := l.Accept(); err == nil; c, err = l.Accept() {
		for request, err := remoting.ReadCommand(c); err == nil; request, err = remoting.ReadCommand(c) {
			frame, _ := (&remoting.Command{Opaque: request.Opaque, Flag: remoting.FlagResponse, Version: version, Body: route}).Encode()
			_, _ = c.Write(frame)
		}
		_ = c.Close()
	}
}

func TestDefaultFilter(t *testing.T) {
	for name, tt := range map[string]struct {
		version   int
		config    Config
		isRunning bool
		want      bool
	}{
		"5.3.1":          {475, Config{}, true, true},
		"5.3.0":          {473, Config{}, true, false},
		"5.3.0, asked":   {473, Config{BrokerFilter: true}, true, true},
		"turned off":     {475, Config{NoBrokerFilter: true}, true, false},
		"caller of Join": {475, Config{}, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()
			go serveVersion(l, tt.version)
			source, err := sdk.NewMemorySource()
			if err != nil {
				t.Fatal(err)
			}
			tt.config.Group, tt.config.Endpoint = "stock", l.Addr().String()
			d, err := New(tracing.New(sdktest.NewClient(t, sdk.Identity{Service: "stock"}, source))).Driver(tt.config)
			if err == nil {
				err = d.Subscribe("orders", nil, func(context.Context, *v2.Message) error { return nil })
			}
			if err != nil {
				t.Fatal(err)
			}
			defer d.Close()
			d.isRunning = tt.isRunning
			eventually.True(t, fmt.Sprint("usesFilter is ", tt.want), func() bool {
				d.detectFilterSupport(t.Context())
				return d.usesFilter("a") == tt.want
			})
		})
	}
}
