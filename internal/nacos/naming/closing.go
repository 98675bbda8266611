package naming

import (
	"context"
	"os"
	"sync"
	"time"
	_ "unsafe" // for go:linkname

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc"
)

// nacos-sdk-go v2.3.5 keeps all connections of the process in one map. It locks the map when it
// creates a client and in each request of a config client, but not when it closes a client. The
// runtime can then end the process with "concurrent map read and map write". Goroutines of the
// library and clients of dubbo-go use the map too, so only the library's own lock protects it.

//go:linkname connectionsMu github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc.cMux
var connectionsMu *sync.Mutex

//go:linkname connections github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc.clientMap
var connections map[string]rpc.IRpcClient

// isKnownVersion reports whether this package may use private names of the library. With another
// version, clients only close one after the other.
const isKnownVersion = constant.CLIENT_VERSION == "Nacos-Go-Client:v2.3.5"

var fallbackMu sync.Mutex

// turnLimit is the maximum time for which a client that hangs while it closes blocks the others.
const turnLimit = 2 * time.Second

// OneByOne calls shut, which closes a naming client, while no other client uses the map of
// connections. Config clients need [CloseConfig].
func OneByOne(shut func()) {
	mu := &fallbackMu
	if isKnownVersion {
		mu = connectionsMu
	}
	mu.Lock()
	unlock := sync.OnceFunc(mu.Unlock)
	defer unlock()
	defer time.AfterFunc(turnLimit, unlock).Stop()
	shut()
}

// CloseConfig closes a client from clients.NewConfigClient like [OneByOne].
func CloseConfig(client interface{ CloseClient() }) {
	if !isKnownVersion {
		OneByOne(client.CloseClient)
		return
	}
	// These are the steps of CloseClient. That method cannot run under the lock, because it takes
	// the lock to find its connection.
	cancel := Field[context.CancelFunc](client, "cancel")
	OneByOne(func() {
		defer cancel()
		if connection := configConnection(client); connection != nil {
			connection.GetRpcClient().Shutdown()
		}
	})
}

// configConnection returns the connection of a config client; nil before its first request. The caller
// must hold connectionsMu.
func configConnection(client any) rpc.IRpcClient {
	return connections["config-0-"+Field[string](client, "uid")]
}

const removePause = 20 * time.Millisecond

// RemoveAll removes the directory of a closed client. It retries, because nacos-sdk-go may write
// into the directory during the removal.
func RemoveAll(dir string) (err error) {
	for range 10 {
		if err = os.RemoveAll(dir); err == nil {
			return nil
		}
		time.Sleep(removePause)
	}
	return err
}
