package sdk

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
)

// candidateIndex finds the rules that can match a request without evaluating each of them. Most rules
// list some values of one attribute, such as the tenant. The zero candidate index returns all rules.
type candidateIndex[T any] struct {
	attribute           condition.Attribute
	rulesByValue        map[string][]*T // value → rules in order; nil: no suitable attribute
	rulesForOtherValues []*T            // for all other values
}

// maxCandidateIndexEntries limits the size of a candidate index. If it would be larger, all rules are evaluated.
const maxCandidateIndexEntries = 1 << 16

// candidates returns the rules that can match the request. Each rule left out has a condition on the
// attribute that does not match.
func (s *candidateIndex[T]) candidates(all []*T, r *condition.Request, seen *condition.Values) []*T {
	if s.rulesByValue == nil {
		return all
	}
	value, ok := seen.Read(r, s.attribute)
	if !ok {
		return all // each rule must report the missing attribute
	}
	if list, ok := s.rulesByValue[value]; ok {
		return list
	}
	return s.rulesForOtherValues
}

// newCandidateIndex builds a candidate index by the attribute that excludes the most rules. when[i] holds
// the conditions of all[i].
func newCandidateIndex[T any](all []*T, when [][]condition.Condition, compiler *condition.Compiler) (s candidateIndex[T]) {
	attribute := mostSelectiveAttribute(when)
	if attribute == "" {
		return s
	}
	s.attribute, s.rulesByValue = compiler.Attribute(attribute), map[string][]*T{}
	size := 0
	for i, e := range all {
		at := slices.IndexFunc(when[i], func(q condition.Condition) bool { return q.Attribute == attribute && len(q.In) > 0 })
		if at < 0 {
			for v := range s.rulesByValue {
				s.rulesByValue[v] = append(s.rulesByValue[v], e)
			}
			s.rulesForOtherValues = append(s.rulesForOtherValues, e)
			size += len(s.rulesByValue) + 1
		} else {
			for _, v := range when[i][at].In {
				list, known := s.rulesByValue[v]
				if !known {
					list = slices.Clone(s.rulesForOtherValues)
					size += len(list)
				}
				if len(list) == 0 || list[len(list)-1] != e { // a rule may list a value twice
					list = append(list, e)
					size++
				}
				s.rulesByValue[v] = list
			}
		}
		if size > maxCandidateIndexEntries {
			return candidateIndex[T]{}
		}
	}
	return s
}

// mostSelectiveAttribute returns the attribute whose values exclude the most rules on average; "" if no
// attribute excludes any.
func mostSelectiveAttribute(when [][]condition.Condition) (best string) {
	type use struct {
		rules, values int
		distinct      map[string]bool
	}
	uses := map[string]*use{}
	for _, conditions := range when {
		for i, q := range conditions {
			if len(q.In) == 0 || slices.ContainsFunc(conditions[:i], func(b condition.Condition) bool { return b.Attribute == q.Attribute && len(b.In) > 0 }) {
				continue
			}
			u := uses[q.Attribute]
			if u == nil {
				u = &use{distinct: map[string]bool{}}
				uses[q.Attribute] = u
			}
			u.rules, u.values = u.rules+1, u.values+len(q.In)
			for _, v := range q.In {
				u.distinct[v] = true
			}
		}
	}
	most := 0.0
	for _, a := range slices.Sorted(maps.Keys(uses)) {
		u := uses[a]
		if out := float64(u.rules) - float64(u.values)/float64(len(u.distinct)); out > most {
			best, most = a, out
		}
	}
	return best
}
