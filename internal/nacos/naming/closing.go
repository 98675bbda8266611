package naming

import (
	"os"
	"time"
)

var turn = make(chan struct{}, 1)

// turnLimit is the maximum time for which a client that hangs prevents the others from closing.
const turnLimit = 2 * time.Second

// OneByOne closes a nacos-sdk-go client of any kind while no other client is being closed.
//
// nacos-sdk-go (v2.3.5) keeps all connections of the process in one map. Closing a client deletes
// its entry without a lock, so two clients that close at the same time can end the process.
//
// OneByOne does not prevent another crash: each request of a config client reads the same map, and
// the process can end with "concurrent map read and map write" if any client closes at that moment.
// For this reason the SDK closes its config client last, in the phase sdk.StopClients. The risk
// remains whenever a client closes earlier, such as one of the program's own. A SIGTERM while
// dubbo-go starts has led to this crash once in 300 restarts.
func OneByOne(shut func()) {
	limit := time.NewTimer(turnLimit)
	defer limit.Stop()
	select {
	case turn <- struct{}{}:
		defer func() { <-turn }()
	case <-limit.C:
	}
	shut()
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
