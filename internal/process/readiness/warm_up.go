package readiness

// EndWarmUp records that the program has finished what it does before it serves, or that it cannot go on without Nacos.
func (c *Checks) EndWarmUp() {
	c.mu.Lock()
	waiting := c.afterWarmUp
	c.afterWarmUp, c.isWarm = nil, true
	c.mu.Unlock()
	for _, f := range waiting {
		f()
	}
}

// AfterWarmUp calls f once, at the first [Checks.EndWarmUp] or now if that is over. f must not block.
func (c *Checks) AfterWarmUp(f func()) {
	c.mu.Lock()
	isWarm := c.isWarm
	if !isWarm {
		c.afterWarmUp = append(c.afterWarmUp, f)
	}
	c.mu.Unlock()
	if isWarm {
		f()
	}
}
