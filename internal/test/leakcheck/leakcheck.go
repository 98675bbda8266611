// Package leakcheck fails the tests of a package if goroutines are left at the end. It ignores the
// goroutines that libraries are known to leave behind after their clients were closed.
package leakcheck

import (
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

const (
	nacos    = "github.com/nacos-group/nacos-sdk-go/v2/"
	rocketmq = "github.com/apache/rocketmq-client-go/v2/"
)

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

// knownOfRocketMQ lists the same for rocketmq-client-go (v2.1.2). Its goroutines end after ten
// seconds, an hour, or never.
var knownOfRocketMQ = []string{
	rocketmq + "primitive.WithRecover",
	rocketmq + "consumer.(*pushConsumer).pullMessage",
	rocketmq + "internal/remote.(*ResponseFuture).waitResponse",
	"github.com/patrickmn/go-cache.(*janitor).Run",
}

// Main runs the tests of a package. It ends the process with an error if they fail or if goroutines
// are left. Goroutines that libraries start when they are linked do not count.
func Main(m *testing.M) {
	ignore := []goleak.Option{goleak.IgnoreCurrent()}
	for _, function := range slices.Concat(known, knownOfRocketMQ) {
		ignore = append(ignore, goleak.IgnoreAnyFunction(function))
	}
	if code := m.Run(); code != 0 {
		os.Exit(code)
	}
	if err := find(ignore); err != nil {
		fmt.Fprintln(os.Stderr, "leakcheck:", err)
		os.Exit(1)
	}
}

// None fails the test if goroutines are left, except the ignored ones.
func None(t testing.TB, ignore ...goleak.Option) {
	t.Helper()
	if err := find(ignore); err != nil {
		t.Error(err)
	}
}

// find waits for goroutines that are about to end. goleak alone gives them less than a second.
func find(ignore []goleak.Option) error {
	for deadline := time.Now().Add(eventually.Limit); ; {
		if err := goleak.Find(ignore...); err == nil || time.Now().After(deadline) {
			return err
		}
	}
}
