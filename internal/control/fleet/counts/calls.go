package counts

import "slices"

// Calls is the graph of observed calls: for each service, those on which it has counted attempts. Package reporting has
// the graph of declared calls.
type Calls map[string][]string

// Add adds a call. It ignores the attempts that an entry counts on itself.
func (c Calls) Add(caller, called string) {
	if caller != called && !c.Has(caller, called) {
		c[caller] = append(c[caller], called)
	}
}

// Has reports whether a service calls another one directly.
func (c Calls) Has(caller, called string) bool { return slices.Contains(c[caller], called) }

// Callees returns the services that a service calls, also through others. In a circle, that includes itself.
func (c Calls) Callees(caller string) map[string]bool {
	found := map[string]bool{}
	for next := slices.Clone(c[caller]); len(next) > 0; next = next[1:] {
		if !found[next[0]] {
			found[next[0]] = true
			next = append(next, c[next[0]]...)
		}
	}
	return found
}

// StaysWithin reports whether a list has a service and all its [Calls.Callees].
func (c Calls) StaysWithin(service string, list []string) bool {
	if !slices.Contains(list, service) {
		return false
	}
	for callee := range c.Callees(service) {
		if !slices.Contains(list, callee) {
			return false
		}
	}
	return true
}

// Callers returns the other services that call a service, also through others.
func (c Calls) Callers(called string) []string {
	found := []string{called}
	for i := 0; i < len(found); i++ {
		for caller := range c {
			if c.Has(caller, found[i]) && !slices.Contains(found, caller) {
				found = append(found, caller)
			}
		}
	}
	return found[1:]
}
