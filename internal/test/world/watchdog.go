package world

import (
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// maxIdleChecks is the number of seconds without a goroutine that can run, after which the clock has stopped.
const maxIdleChecks = 20

// watchClock ends the program if the virtual clock stops. That happens if a goroutine waits for a mutex
// whose holder waits for a server. A slow machine does not matter: its goroutines can run.
func watchClock(story string) (stop func()) {
	stopped := make(chan struct{})
	go func() {
		tick := time.NewTicker(time.Second)
		defer tick.Stop()
		for idleChecks := 0; idleChecks < maxIdleChecks; idleChecks++ {
			select {
			case <-stopped:
				return
			case <-tick.C:
			}
			if countActiveGoroutines() > 1 {
				idleChecks = 0
			}
		}
		debug.SetTraceback("all")
		panic("the virtual clock has stopped; look for sync.Mutex.Lock below; " + story) //nolint:forbidigo // nothing else ends the story
	}()
	return func() { close(stopped) }
}

func countActiveGoroutines() (n uint64) {
	samples := []metrics.Sample{
		{Name: "/sched/goroutines/running:goroutines"}, {Name: "/sched/goroutines/runnable:goroutines"}, {Name: "/sched/goroutines/not-in-go:goroutines"},
	}
	metrics.Read(samples)
	for _, s := range samples {
		n += s.Value.Uint64()
	}
	return n
}

// awaitTasks ends the program if a command or a process ignores the end of its context. Its retries would keep
// the virtual clock running for ever.
func (w *world) awaitTasks() {
	defer time.AfterFunc(time.Hour, func() {
		debug.SetTraceback("all")
		panic("a command or a process still runs an hour after the story; look for it below") //nolint:forbidigo // nothing else ends the story
	}).Stop()
	w.tasks.Wait()
}
