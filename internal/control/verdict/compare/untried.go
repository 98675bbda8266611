package compare

import (
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// TestResult says how the requests of testers for an operation have ended on the new code.
type TestResult int

// The results. A higher one replaces a lower one.
const (
	NotTested  TestResult = iota
	TestFailed            // all requests
	TestPassed            // at least one request
)

func untried(key counts.Key) Coverage {
	return Coverage{Figures: figuresOf(key, stats.Counts{}, stats.Counts{}), IsUntried: true}
}

// addTests adds the results of testers, and the operations that only they have tried.
func (t *serviceTests) addTests(all []Coverage) []Coverage {
	for key, hasSucceeded := range t.Tests {
		result := TestFailed
		if hasSucceeded {
			result = TestPassed
		}
		isTested := func(c Coverage) bool {
			return c.Unit == UnitByKind[key.Kind] && outcome.InAnyGroup(c.Operation) == outcome.InAnyGroup(key.Operation)
		}
		if !slices.ContainsFunc(all, isTested) {
			all = append(all, untried(key))
		}
		for i := range all {
			if c := &all[i]; isTested(*c) {
				c.Test = max(c.Test, result)
				c.IsSilent = c.IsSilent && (!hasSucceeded || c.New.Bad > 0) // a tester does not excuse the failures of users
			}
		}
	}
	return all
}

// addUncalled adds the methods of a changed service that have had no call on either colour. A changed service without
// any known work gets one operation without a name.
func (t *serviceTests) addUncalled(all []Coverage) []Coverage {
	if !t.IsChanged || t.IsIncomplete {
		return all
	}
	isKnown := map[string]bool{} // in lower case: dubbo-go offers a method in two spellings
	for _, c := range all {
		isKnown[strings.ToLower(c.Operation)] = true
	}
	for _, key := range t.Keys { // the intervals keep the method of a request that has named its route
		isKnown[strings.ToLower(key.Operation)] = true
	}
	for _, name := range slices.Sorted(maps.Keys(t.New.Methods)) {
		for _, method := range t.New.Methods[name] {
			if short := strings.ToLower(method); !isKnown[short] && !isKnown["/"+strings.ToLower(name)+"/"+short] {
				isKnown[short] = true
				all = append(all, untried(counts.Key{Service: t.Name, Kind: outcome.Call, Operation: method}))
			}
		}
	}
	if calls, _ := t.AllCalls.Failures(); len(all) == 0 && calls.Total == 0 {
		all = append(all, untried(t.AllCalls.Key))
	}
	return all
}
