package outcome

import (
	"cmp"
	"slices"
	"strings"
	"sync"
)

// The root of a tester's request sets the upper half of the seed to testerMark. The seed is the only
// part of the carried text that processes of all versions pass on whatever its value is.
const (
	testerMark uint32 = 0xfeed << 16
	testerMask uint32 = 0xffff << 16
)

// MarkTester returns the seed for a request that a pass or a rule for testers has decided.
func MarkTester(seed uint32) uint32 { return testerMark | seed&^testerMask }

// UnmarkTester returns the seed for any other request. It changes only a seed that has the mark by chance.
func UnmarkTester(seed uint32) uint32 {
	if seed&testerMask == testerMark {
		return seed &^ testerMask
	}
	return seed
}

// IsTester reports whether a request has the mark of [MarkTester] or is in a lane. Such requests are
// not compared, because testers provoke errors.
func IsTester(seed uint32, lane string) bool { return seed&testerMask == testerMark || lane != "" }

// Test says that testers have tried an operation. It is no evidence for a comparison.
type Test struct {
	Key
	HasSucceeded bool // at least once
}

// testedOperations contains the tests of one colour. Testers send few requests, so a lock suffices.
type testedOperations struct {
	mu           sync.Mutex
	hasSucceeded map[Key]*bool
}

// CountTest records a tester's request that has ended. A request that the server has rejected has not tried its operation.
func (c *Channel) CountTest(r *Request) {
	if !r.HasFailed && ResultMark(r.Code, false).Kind != Answered {
		return
	}
	key := Key{r.Kind.Base(), r.Color, cmp.Or(r.Route, r.Name)}
	if key.Kind == Entry {
		key.Kind = Call
	}
	if c.totals[r.Color].Load().tests.add(key, !r.HasFailed) {
		c.requestCount.Add(1)
	}
}

// add reports whether the result is new.
func (t *testedOperations) add(k Key, hasSucceeded bool) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if known := t.hasSucceeded[k]; known != nil {
		isFirstSuccess := hasSucceeded && !*known
		*known = *known || hasSucceeded
		return isFirstSuccess
	}
	if len(t.hasSucceeded) >= maxTotalledOperations {
		return false
	}
	if t.hasSucceeded == nil {
		t.hasSucceeded = map[Key]*bool{}
	}
	t.hasSucceeded[Key{k.Kind, k.Color, strings.Clone(k.Name)}] = new(hasSucceeded)
	return true
}

// list returns the tests, sorted.
func (t *testedOperations) list() (all []Test) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for k, hasSucceeded := range t.hasSucceeded {
		all = append(all, Test{k, *hasSucceeded})
	}
	slices.SortFunc(all, func(a, b Test) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name)) })
	return all
}

// encodeWithTests returns the text with as many tests as fit into so many bytes. Tests never displace the counts of users.
func (t Totals) encodeWithTests(most int) string {
	for ; ; t.Tests = t.Tests[:len(t.Tests)*3/4] {
		if text := t.Text(); len(text) <= most || len(t.Tests) == 0 {
			return text
		}
	}
}
