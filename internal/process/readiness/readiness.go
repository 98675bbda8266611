// Package readiness lets adapters say why a process is not ready for requests. Package sdk/health asks them.
package readiness

import (
	"errors"
	"slices"
	"sync"
	"sync/atomic"
)

// Checks has the checks of one process. Its methods may be called concurrently.
type Checks struct {
	mu          sync.Mutex
	all         []func() error
	afterWarmUp []func()
	isWarm      bool

	hasStarted     atomic.Bool
	wasReady       atomic.Bool
	areRulesWaived atomic.Bool
	isRegistered   atomic.Bool
}

// Add adds a check that returns an error while the process is not ready. The check must not block.
func (c *Checks) Add(check func() error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.all = append(c.all, check)
}

// AddForStart adds a check that counts only until [Checks.EndStart]. It is for conditions that an outage of Nacos
// causes in all processes at once. If running processes failed such a check, no process would get requests.
func (c *Checks) AddForStart(check func() error) {
	c.Add(func() error {
		if c.hasStarted.Load() {
			return nil
		}
		return check()
	})
}

// EndStart records that the process can work without Nacos: it has been ready with the answers of Nacos or without
// any Nacos, or it has the instance lists of its last run.
func (c *Checks) EndStart() { c.hasStarted.Store(true) }

// MarkRegistered records that a registry has accepted an instance of the process.
func (c *Checks) MarkRegistered() { c.isRegistered.Store(true) }

// IsRegistered reports whether any registry has ever accepted an instance of the process.
func (c *Checks) IsRegistered() bool { return c.isRegistered.Load() }

// WaiveRules records that nothing has told the process where its rules are. It can then be ready without them.
func (c *Checks) WaiveRules() { c.areRulesWaived.Store(true) }

// RequireRules takes [Checks.WaiveRules] back, unless the process has been ready since.
func (c *Checks) RequireRules() {
	if !c.hasStarted.Load() {
		c.areRulesWaived.Store(false)
	}
}

// ErrNoRules means that the process waits for its first rules.
var ErrNoRules = errors.New("the rules have not been loaded yet")

// Probe returns why the process is not ready. Otherwise it records that the process has been ready.
func (c *Checks) Probe(hasRules bool) error {
	if !hasRules && !c.areRulesWaived.Load() {
		return ErrNoRules
	}
	err := c.Err()
	if err == nil {
		c.wasReady.Store(true)
	}
	return err
}

// Err returns the error of the first check that fails.
func (c *Checks) Err() error {
	c.mu.Lock()
	all := slices.Clone(c.all)
	c.mu.Unlock()
	for _, check := range all {
		if err := check(); err != nil {
			return err
		}
	}
	return nil
}
