package nacoswire

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

// Request is a unary request that is passed to a control function.
type Request struct {
	// Type is the protocol's name of the request, such as InstanceRequest.
	Type string
	// Conn is the connection on which the request arrived.
	Conn Conn
	// Body is the JSON of the request. It must not be changed.
	Body []byte
	// Headers contains the headers of the request, such as its signature. It must not be changed.
	Headers map[string]string
}

// ErrForbidden makes the server answer as Nacos does for a user without permission: with the answer
// type of the request, code 403 and no other content.
var ErrForbidden = errors.New("authorization failed")

const codeForbidden = 403

// ControlFunc is called for a request before the server handles it.
type ControlFunc func(Request) (handled bool, err error)

// faults contains the faults that a test has requested. The empty request type stands for all
// types.
type faults struct {
	mu                sync.Mutex
	responseDelays    map[string]time.Duration
	delayChanged      chan struct{} // closed when a stall changes, to wake waiting answers
	failuresLeft      map[string]int
	controlFuncs      map[string]ControlFunc
	pushesToLose      int // number of pushes to drop; negative: all
	exclusionMatchers []func(Conn) bool
	pushDelayMatcher  func(Conn) bool // selects the connections without pushes; nil: none
}

func newFaults() *faults {
	return &faults{
		responseDelays: map[string]time.Duration{}, delayChanged: make(chan struct{}), failuresLeft: map[string]int{},
		controlFuncs: map[string]ControlFunc{},
	}
}

func (f *faults) setResponseDelay(typ string, d time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if d > 0 {
		f.responseDelays[typ] = d
	} else {
		delete(f.responseDelays, typ)
	}
	close(f.delayChanged)
	f.delayChanged = make(chan struct{})
}

func (f *faults) responseDelay(typ string) (time.Duration, <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if typ == Login {
		return f.responseDelays[typ], f.delayChanged
	}
	return max(f.responseDelays[typ], f.responseDelays[""]), f.delayChanged
}

// delayResponse delays an answer for the requested time, but not beyond the end of the call or of the
// server.
func (f *faults) delayResponse(call, server context.Context, typ string) error {
	begin := time.Now()
	for {
		d, changed := f.responseDelay(typ)
		rest := d - time.Since(begin)
		if rest <= 0 {
			return nil
		}
		timer := time.NewTimer(rest)
		select {
		case <-timer.C:
			return nil
		case <-changed:
			timer.Stop()
		case <-call.Done():
			timer.Stop()
			return call.Err()
		case <-server.Done():
			timer.Stop()
			return server.Err()
		}
	}
}

func (f *faults) setFailureCount(typ string, n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.failuresLeft[typ] = n
}

func (f *faults) shouldFail(typ string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, key := range []string{typ, ""} {
		if f.failuresLeft[key] > 0 {
			f.failuresLeft[key]--
			return true
		}
	}
	return false
}

func (f *faults) setControl(typ string, fn ControlFunc) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if fn == nil {
		delete(f.controlFuncs, typ)
		return
	}
	f.controlFuncs[typ] = fn
}

func (f *faults) controlFunc(typ string) ControlFunc {
	f.mu.Lock()
	defer f.mu.Unlock()
	if fn, ok := f.controlFuncs[typ]; ok {
		return fn
	}
	return f.controlFuncs[""]
}

func (f *faults) setPushesToLose(n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.pushesToLose = n
}

// shouldDropPush reports whether to drop the current push.
func (f *faults) shouldDropPush() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.pushesToLose > 0 {
		f.pushesToLose--
		return true
	}
	return f.pushesToLose < 0
}

func (f *faults) addExclusion(match func(Conn) bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.exclusionMatchers = append(f.exclusionMatchers, match)
}

func (f *faults) clearExclusions() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.exclusionMatchers = nil
}

func (f *faults) exclusions() []func(Conn) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.exclusionMatchers)
}

func (f *faults) setPushDelayMatcher(match func(Conn) bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.pushDelayMatcher = match
}

func (f *faults) currentPushDelayMatcher() func(Conn) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.pushDelayMatcher
}
