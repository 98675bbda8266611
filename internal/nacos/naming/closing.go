package naming

import (
	"os"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/nacos/private"
)

// nacos-sdk-go v2.3.5 keeps all connections of the process in one map. It locks the map when it
// creates a client and in each request of a config client, but not when it closes a client. The
// runtime can then end the process with "concurrent map read and map write". Goroutines of the
// library and clients of dubbo-go use the map too, so only the library's own lock protects it.

// fallbackMu replaces the library's lock if its version is unknown. Clients then only close one after
// the other.
var fallbackMu sync.Mutex

// maxCloseLockTime is the maximum time for which a client that hangs while it closes blocks the others.
const maxCloseLockTime = 2 * time.Second

// CloseExclusively calls shut, which closes a naming client, while no other client uses the map of
// connections. Config clients need [CloseConfig].
func CloseExclusively(shut func()) {
	mu := &fallbackMu
	if pool := private.ConnectionPool(); pool != nil {
		mu = pool.Mutex
	}
	mu.Lock()
	unlock := sync.OnceFunc(mu.Unlock)
	defer unlock()
	defer time.AfterFunc(maxCloseLockTime, unlock).Stop()
	shut()
}

// CloseConfig closes a client from clients.NewConfigClient like [CloseExclusively].
func CloseConfig(client interface{ CloseClient() }) {
	pool := private.ConnectionPool()
	if pool == nil {
		CloseExclusively(client.CloseClient)
		return
	}
	// These are the steps of CloseClient. That method cannot run under the lock, because it takes
	// the lock to find its connection.
	CloseExclusively(func() {
		defer pool.CancelConfig(client)
		if connection := pool.ConfigConnection(client); connection != nil {
			connection.GetRpcClient().Shutdown()
		}
	})
}

const removeRetryDelay = 20 * time.Millisecond

// RemoveAll removes the directory of a closed client. It retries, because nacos-sdk-go may write
// into the directory during the removal.
func RemoveAll(dir string) (err error) {
	for range 10 {
		if err = os.RemoveAll(dir); err == nil {
			return nil
		}
		time.Sleep(removeRetryDelay)
	}
	return err
}
