package namingtest

import (
	"fmt"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc"
	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/internal/nacos/private"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// FailingServer is a server that can fail requests, such as the devstack.
type FailingServer interface {
	FailNext(requestType string, n int)
}

// CheckRecovery fills the channels of events and of reconnects, on which two goroutines of nacos-sdk-go could wait for
// each other. It fails the test unless the client then registers again.
func CheckRecovery(t testing.TB, server FailingServer, client any) {
	t.Helper()
	proxy, connection := private.Proxy(client), private.ConnectionOf(client)
	register := func(service int) error {
		_, err := proxy.RegisterInstance(fmt.Sprint("deadlock-", service), "G", model.Instance{Ip: "10.0.0.1", Port: 1, Weight: 1, Ephemeral: true})
		return err
	}
	for service := range 3 { // the client repeats these registrations after each reconnect
		eventually.NoError(t, "the client registers", func() error { return register(service) })
	}
	events, reconnects := connection.Events(), connection.Reconnects()
	server.FailNext("InstanceRequest", 1<<30)
	eventually.True(t, "both channels are full after a failed registration", func() bool {
		select {
		case reconnects <- rpc.ReconnectContext{}: // in production, a failed health check causes the additional reconnect
			return false
		default:
			return len(events) == cap(events) && !connection.IsRunning()
		}
	})
	server.FailNext("InstanceRequest", 0)
	eventually.NoError(t, "the client registers again", func() error { return register(0) })
}
