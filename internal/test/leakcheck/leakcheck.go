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
	nacosPackagePrefix    = "github.com/nacos-group/nacos-sdk-go/v2/"
	rocketMQPackagePrefix = "github.com/apache/rocketmq-client-go/v2/"
)

// knownNacosLeaks lists functions that nacos-sdk-go (v2.3.6) leaves running in goroutines after a client was
// closed. A client that a test forgets to close is still detected, because it has other goroutines
// that end only with it.
var knownNacosLeaks = []string{
	// The socket for its old UDP pushes.
	nacosPackagePrefix + "clients/naming_client/naming_http.(*PushReceiver).startServer.func1",
	nacosPackagePrefix + "clients/naming_client/naming_http.(*PushReceiver).handleClient",
	// A notification about a change that is never received.
	nacosPackagePrefix + "clients/config_client.(*ConfigClient).asyncNotifyListenConfig.func1",
	// Its log.
	"gopkg.in/natefinch/lumberjack%2ev2.(*Logger).millRun",
	// A client that is closed while it reconnects notices this only after a delay. It may also open
	// the new connection in spite of that, and then no function can close it.
	nacosPackagePrefix + "common/remote/rpc.(*RpcClient).reconnect",
	nacosPackagePrefix + "common/remote/rpc.(*RpcClient).notifyConnectionChange",
	"google.golang.org/grpc/internal/grpcsync.(*CallbackSerializer).run",
	"google.golang.org/grpc.(*addrConn).resetTransportAndUnlock",
}

// knownRocketMQLeaks lists the same for rocketmq-client-go (v2.1.2). Its goroutines end after ten
// seconds, an hour, or never.
var knownRocketMQLeaks = []string{
	rocketMQPackagePrefix + "primitive.WithRecover",
	rocketMQPackagePrefix + "consumer.(*pushConsumer).pullMessage",
	rocketMQPackagePrefix + "consumer.(*defaultPullConsumer).pullMessage",
	rocketMQPackagePrefix + "internal/remote.(*ResponseFuture).waitResponse",
	"github.com/patrickmn/go-cache.(*janitor).Run",
}

// Main runs the tests of a package. It ends the process with an error if they fail, if a child process
// has had a data race, or if goroutines are left. Goroutines that libraries start when they are linked do not count.
func Main(m *testing.M) {
	ignore := []goleak.Option{goleak.IgnoreCurrent()}
	for _, function := range slices.Concat(knownNacosLeaks, knownRocketMQLeaks) {
		ignore = append(ignore, goleak.IgnoreAnyFunction(function))
	}
	findRaces := watchChildRaces()
	code := m.Run()
	if err := findRaces(); err != nil {
		fmt.Fprintln(os.Stderr, "leakcheck:", err)
		code = 1
	}
	if code != 0 {
		os.Exit(code)
	}
	if err := findLeaks(ignore); err != nil {
		fmt.Fprintln(os.Stderr, "leakcheck:", err)
		os.Exit(1)
	}
}

// VerifyNone fails the test if goroutines are left, except the ignored ones.
func VerifyNone(t testing.TB, ignore ...goleak.Option) {
	t.Helper()
	if err := findLeaks(ignore); err != nil {
		t.Error(err)
	}
}

// findLeaks waits for goroutines that are about to end. goleak alone gives them less than a second.
func findLeaks(ignore []goleak.Option) error {
	for deadline := time.Now().Add(eventually.Limit); ; {
		if err := goleak.Find(ignore...); err == nil || time.Now().After(deadline) {
			return err
		}
	}
}
