package naming

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/bluegreen-go/bluegreen/internal/nacos/private"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

func TestClientsCloseOneAtATime(t *testing.T) {
	var now, most atomic.Int32
	var all sync.WaitGroup
	for range 50 {
		all.Go(func() {
			CloseExclusively(func() {
				if n := now.Add(1); n > most.Load() {
					most.Store(n)
				}
				runtime.Gosched() // lets the others enter, if they can
				now.Add(-1)
			})
		})
	}
	all.Wait()
	if n := most.Load(); n != 1 {
		t.Errorf("%d were closed at once", n)
	}
}

func TestHangingCloseDoesNotBlockOtherClients(t *testing.T) {
	tier.Processes(t)
	hung, end := make(chan struct{}), make(chan struct{})
	var all sync.WaitGroup
	all.Go(func() {
		CloseExclusively(func() {
			close(hung)
			<-end
		})
	})
	<-hung
	CloseExclusively(func() { close(end) }) // would otherwise wait forever
	all.Wait()
}

func TestCloseLocksLibraryConnectionMap(t *testing.T) {
	pool := private.ConnectionPool()
	if pool == nil {
		t.Fatal("nacos-sdk-go has changed; check whether RpcClient.Shutdown locks the map now")
	}
	synctest.Test(t, func(t *testing.T) {
		CloseExclusively(func() {
			if pool.TryLock() {
				pool.Unlock()
				t.Error("the map of connections is not locked")
			}
		})
	})
}
