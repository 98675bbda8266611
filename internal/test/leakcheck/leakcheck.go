// Package leakcheck fails the tests of a package if goroutines are left at the end. It ignores the
// goroutines that nacos-sdk-go is known to leave behind after its clients were closed.
package leakcheck

import (
	"testing"

	"go.uber.org/goleak"
)

const nacos = "github.com/nacos-group/nacos-sdk-go/v2/"

// known lists functions that nacos-sdk-go (v2.3.5) leaves running in goroutines after a client was
// closed. A client that a test forgets to close is still detected, because it has other goroutines
// that end only with it.
var known = []string{
	// The socket for its old UDP pushes.
	nacos + "clients/naming_client/naming_http.(*PushReceiver).startServer.func1",
	nacos + "clients/naming_client/naming_http.(*PushReceiver).handleClient",
	// A notification about a change that is never received.
	nacos + "clients/config_client.(*ConfigClient).asyncNotifyListenConfig.func1",
	// Its log.
	"gopkg.in/natefinch/lumberjack%2ev2.(*Logger).millRun",
	// A client that is closed while it reconnects notices this only after a delay. It may also open
	// the new connection in spite of that, and then no function can close it.
	nacos + "common/remote/rpc.(*RpcClient).reconnect",
	nacos + "common/remote/rpc.(*RpcClient).notifyConnectionChange",
	"google.golang.org/grpc/internal/grpcsync.(*CallbackSerializer).run",
	"google.golang.org/grpc.(*addrConn).resetTransportAndUnlock",
}

// Main runs the tests of a package that uses nacos-sdk-go. It exits the process with their exit
// code, or with 1 if goroutines are left. Goroutines that libraries start when they are linked do
// not count.
func Main(m *testing.M) {
	ignore := []goleak.Option{goleak.IgnoreCurrent()}
	for _, function := range known {
		ignore = append(ignore, goleak.IgnoreAnyFunction(function))
	}
	goleak.VerifyTestMain(m, ignore...)
}
