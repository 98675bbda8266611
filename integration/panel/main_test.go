package panel

import (
	"fmt"
	"os"
	"testing"

	"go.uber.org/goleak"

	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
)

func TestMain(m *testing.M) { os.Exit(loopback.Shared(leakCheckingMain{m}, Prepare, nacos.Prepare)) }

const nacosSDKImportPath = "github.com/nacos-group/nacos-sdk-go/v2/"

// ignoredGoroutines lists the goroutines that nacos-sdk-go leaves behind (see
// internal/test/leakcheck), and those that serve a Nacos server of this binary, which stops after
// the check.
var ignoredGoroutines = []string{
	nacosSDKImportPath + "clients/naming_client/naming_http.(*PushReceiver).startServer.func1",
	nacosSDKImportPath + "clients/config_client.(*ConfigClient).asyncNotifyListenConfig.func1",
	nacosSDKImportPath + "common/remote/rpc.(*RpcClient).reconnect",
	nacosSDKImportPath + "common/remote/rpc.(*RpcClient).notifyConnectionChange",
	"gopkg.in/natefinch/lumberjack%2ev2.(*Logger).millRun",
	"google.golang.org/grpc/internal/grpcsync.(*CallbackSerializer).run",
	"google.golang.org/grpc.(*addrConn).resetTransportAndUnlock",
	"os/exec.(*Cmd).Wait",
	"os/exec.(*Cmd).writerDescriptor.func1",
}

// leakCheckingMain closes the browser after the last test and then checks for leaked goroutines.
type leakCheckingMain struct{ *testing.M }

func (t leakCheckingMain) Run() int {
	ignore := []goleak.Option{goleak.IgnoreCurrent()}
	for _, function := range ignoredGoroutines {
		ignore = append(ignore, goleak.IgnoreAnyFunction(function))
	}
	code := t.M.Run()
	chromium.close()
	if code != 0 {
		return code
	}
	if err := goleak.Find(ignore...); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}
