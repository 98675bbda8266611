package directory

import (
	"sync"
	"time"
)

// maxFirstListWait limits how long subscriptions delay a registration.
const maxFirstListWait = 3 * time.Second

// ExpectSubscription announces calls of [Directory.Subscribe] in another goroutine. [Directory.Register] waits
// up to 3 s for done, so that the process knows its providers before it gets calls.
func (d *Directory) ExpectSubscription() (done func()) {
	ended := make(chan struct{})
	d.expected.Store(ended, nil)
	return sync.OnceFunc(func() {
		d.expected.Delete(ended)
		close(ended)
	})
}

func (d *Directory) awaitSubscriptions() {
	timeout := time.After(maxFirstListWait)
	for ended := range d.expected.Range {
		select {
		case <-ended.(chan struct{}):
		case <-timeout:
			return
		}
	}
}
