package readiness

import (
	"errors"
	"sync"
	"time"
)

// Admission keeps a starting process from being ready while Nacos has not answered its first write, or refuses it for a
// final reason such as a wrong password. It has no effect after Nacos has accepted one write. Its methods may be called
// concurrently.
type Admission struct {
	checks *Checks

	mu           sync.Mutex
	isAccepted   bool
	isWriting    bool
	wasPostponed bool      // an earlier attempt has had no final answer
	refusal      error     // of the last attempt
	refusedSince time.Time // the first of the refusals in a row
}

// NewAdmission adds the check for the writes of one connection.
func (c *Checks) NewAdmission() *Admission {
	a := &Admission{checks: c}
	c.Add(a.check)
	return a
}

// Begin records that a write is on its way. Accept, Postpone or Refuse must follow.
func (a *Admission) Begin() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.isWriting = true
}

// Accept records that Nacos has accepted a write.
func (a *Admission) Accept() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.isAccepted, a.isWriting = true, false
}

// Postpone records that a write has had no final answer.
func (a *Admission) Postpone() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.wasPostponed, a.isWriting, a.refusal = true, false, nil
}

// Withdraw records that the process no longer wants the refused write.
func (a *Admission) Withdraw() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.refusal = nil
}

// Refuse records a final refusal, and returns for how long Nacos has refused all writes. It returns 0 if Nacos has ever
// accepted one, or if the process has been ready or has registered elsewhere while it waited for this answer.
func (a *Admission) Refuse(err error) time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.isWriting = false; a.isAccepted || a.wasPostponed && (a.checks.wasReady.Load() || a.checks.IsRegistered()) {
		return 0
	}
	if a.refusal == nil {
		a.refusedSince = time.Now()
	}
	a.refusal = err
	return time.Since(a.refusedSince)
}

// HasServed reports whether the process has been ready although its write was postponed. No refusal may end it then.
func (a *Admission) HasServed() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.wasPostponed && a.checks.wasReady.Load()
}

// check spares a process that has served through an outage. A Nacos that has just returned rejects all logins for some
// seconds, and all such processes would stop getting requests at once.
func (a *Admission) check() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	switch {
	case a.isAccepted || a.wasPostponed && a.checks.hasStarted.Load():
		return nil
	case a.refusal == nil && a.isWriting && !a.wasPostponed:
		return errUnanswered
	}
	return a.refusal
}

var errUnanswered = errors.New("the process is registering in Nacos")
