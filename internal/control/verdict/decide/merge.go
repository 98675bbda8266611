package decide

import (
	"cmp"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// mergeDuplicates returns each fault once, in its most severe form. Several series and the totals may all show it.
func mergeDuplicates(all []compare.Signal) (merged []compare.Signal) {
	var groups [][]compare.Signal
	var others []compare.Signal
	for _, f := range all {
		if f.Series == nil {
			others = append(others, f)
		} else if i := slices.IndexFunc(groups, func(group []compare.Signal) bool { return belongsTo(&f, group) }); i >= 0 {
			groups[i] = append(groups[i], f)
		} else {
			groups = append(groups, []compare.Signal{f})
		}
	}
	for _, group := range groups {
		merged = append(merged, mergeSeries(group))
	}
	for _, f := range others {
		only := findOnlyOperation(&f, others)
		isSumOfOne := f.Operation == "" && only != nil
		if isSumOfOne && only.State >= f.State {
			continue
		}
		i := slices.IndexFunc(merged[:len(groups)], func(o compare.Signal) bool { return describes(&o, &f, only != nil) })
		if i < 0 {
			merged = append(merged, f)
		} else if saysMoreThan(&f, &merged[i]) {
			f.Strength = max(f.Strength, merged[i].Strength)
			merged[i] = f
		}
	}
	return merged
}

func hasSameName(f, o *compare.Signal) bool { return f.Service == o.Service && f.Name == o.Name }

// isHarmless reports whether a finding is a note although it is not declared.
func isHarmless(f *compare.Signal) bool {
	return f.State == compare.Note && f.Consent == compare.Undeclared
}

func belongsTo(f *compare.Signal, group []compare.Signal) bool {
	return hasSameName(f, &group[0]) && isHarmless(f) == isHarmless(&group[0])
}

// mergeSeries returns the most severe finding of a group, with the figures that describe the fault best. Of the series
// with evidence close to the strongest, the service's own counts say most.
func mergeSeries(group []compare.Signal) compare.Signal {
	f := slices.MaxFunc(group, func(a, b compare.Signal) int { return cmp.Compare(a.State, b.State) })
	for _, o := range group {
		f.Strength = max(f.Strength, o.Strength)
	}
	isIndirect := func(o compare.Signal) bool { return o.Series.Kind == outcome.Attempt || o.Series.Kind == outcome.Log }
	strong := slices.DeleteFunc(group, func(o compare.Signal) bool { return o.Strength < f.Strength/2 })
	f.Figures = slices.MinFunc(strong, func(a, b compare.Signal) int {
		return cmp.Or(falseFirst(isIndirect(a), isIndirect(b)), cmp.Compare(b.Strength, a.Strength))
	}).Figures
	return f
}

// findOnlyOperation returns the finding of the one operation with the same fault, or nil if none or several have it.
func findOnlyOperation(f *compare.Signal, all []compare.Signal) (only *compare.Signal) {
	for i := range all {
		switch o := &all[i]; {
		case o.Operation == "" || !hasSameName(o, f):
		case only != nil:
			return nil
		default:
			only = o
		}
	}
	return only
}

// describes reports whether a finding of series shows the same fault as one of totals.
func describes(f, o *compare.Signal, isOnlyOperation bool) bool {
	switch {
	case !hasSameName(f, o):
		return false
	case f.Operation == o.Operation:
		return true
	}
	return f.Operation == "" && isOnlyOperation
}

// saysMoreThan reports whether a finding is more severe than one of the same fault, or names its operation.
func saysMoreThan(f, o *compare.Signal) bool {
	if f.State != o.State {
		return f.State > o.State
	}
	return f.Operation != o.Operation
}
