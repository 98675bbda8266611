package nacos

import (
	"math/rand/v2"
	"sync"
	"time"
)

// minRewriteDelay lets late requests end first. The longest delay is twice as long, well within the limit of a wait.
const minRewriteDelay = 15 * time.Second

// rewriteTimer writes a report once more, a random time after the last reconnect. nacos-sdk-go repeats
// registrations too, but while all clients reconnect, that request may overwrite a newer one. An idle
// process sends no further report, and would block a release as behind.
type rewriteTimer struct {
	minDelay time.Duration
	write    func() error // is repeated until it succeeds

	mu        sync.Mutex
	timer     *time.Timer
	isStopped bool
}

func (t *rewriteTimer) schedule() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.timer != nil {
		t.timer.Stop()
	}
	if !t.isStopped {
		t.timer = time.AfterFunc(t.minDelay+rand.N(t.minDelay), func() {
			if t.write() != nil {
				t.schedule()
			}
		})
	}
}

func (t *rewriteTimer) stop() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.isStopped = true; t.timer != nil {
		t.timer.Stop()
	}
}
