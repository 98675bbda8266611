package stopphase

import "sync"

// Runs counts the active runs of all jobs of a process, so that its workers can wait for them in a shutdown. Its
// methods may be called concurrently.
type Runs struct {
	mu     sync.Mutex
	active int
	ended  chan struct{} // nil until Close
}

// Begin counts a run until End. After Close, it counts nothing and returns false.
func (r *Runs) Begin() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ended != nil {
		return false
	}
	r.active++
	return true
}

// End ends a run.
func (r *Runs) End() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.active--; r.active == 0 && r.ended != nil {
		close(r.ended)
	}
}

// Close refuses further runs. It returns a channel that is closed when the active runs have ended.
func (r *Runs) Close() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ended == nil {
		if r.ended = make(chan struct{}); r.active == 0 {
			close(r.ended)
		}
	}
	return r.ended
}
