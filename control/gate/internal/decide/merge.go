package decide

import (
	"cmp"
	"slices"

	"github.com/bluegreen-go/bluegreen/control/gate/internal/explain"
	"github.com/bluegreen-go/bluegreen/internal/outcome"
)

// mergeDuplicates returns each fault once, in its most severe form. Several series and the totals may all show it.
func mergeDuplicates(all []Finding) (merged []Finding) {
	var groups [][]Finding
	var others []Finding
	for _, f := range all {
		if f.Series == nil {
			others = append(others, f)
		} else if i := slices.IndexFunc(groups, f.belongsTo); i >= 0 {
			groups[i] = append(groups[i], f)
		} else {
			groups = append(groups, []Finding{f})
		}
	}
	for _, group := range groups {
		merged = append(merged, mergeSeries(group))
	}
	for _, f := range others {
		only := f.findOnlyOperation(others)
		isSumOfOne := f.Operation == "" && only != nil
		if isSumOfOne && only.State >= f.State {
			continue
		}
		i := slices.IndexFunc(merged[:len(groups)], func(o Finding) bool { return o.describes(&f, only != nil) })
		if i < 0 {
			merged = append(merged, f)
		} else if f.saysMoreThan(&merged[i]) {
			f.Strength = max(f.Strength, merged[i].Strength)
			merged[i] = f
		}
	}
	return merged
}

func (f *Finding) hasNameOf(o *Finding) bool { return f.Service == o.Service && f.Name == o.Name }

// isHarmless reports whether a finding is a note although it is not declared.
func (f *Finding) isHarmless() bool { return f.State == Note && f.Consent == explain.Undeclared }

func (f *Finding) belongsTo(group []Finding) bool {
	return f.hasNameOf(&group[0]) && f.isHarmless() == group[0].isHarmless()
}

// mergeSeries returns the most severe finding of a group, with the figures that describe the fault best. Of the series
// with evidence close to the strongest, the service's own counts say most.
func mergeSeries(group []Finding) Finding {
	f := slices.MaxFunc(group, func(a, b Finding) int { return cmp.Compare(a.State, b.State) })
	for _, o := range group {
		f.Strength = max(f.Strength, o.Strength)
	}
	isIndirect := func(o Finding) bool { return o.Series.Kind == outcome.Attempt || o.Series.Kind == outcome.Log }
	strong := slices.DeleteFunc(group, func(o Finding) bool { return o.Strength < f.Strength/2 })
	f.Figures = slices.MinFunc(strong, func(a, b Finding) int {
		return cmp.Or(falseFirst(isIndirect(a), isIndirect(b)), cmp.Compare(b.Strength, a.Strength))
	}).Figures
	return f
}

// findOnlyOperation returns the finding of the one operation with the same fault, or nil if none or several have it.
func (f *Finding) findOnlyOperation(all []Finding) (only *Finding) {
	for i := range all {
		switch o := &all[i]; {
		case o.Operation == "" || !o.hasNameOf(f):
		case only != nil:
			return nil
		default:
			only = o
		}
	}
	return only
}

// describes reports whether a finding of series shows the same fault as one of totals.
func (f *Finding) describes(o *Finding, isOnlyOperation bool) bool {
	switch {
	case !f.hasNameOf(o):
		return false
	case f.Operation == o.Operation:
		return true
	}
	return f.Operation == "" && isOnlyOperation
}

// saysMoreThan reports whether a finding is more severe than one of the same fault, or names its operation.
func (f *Finding) saysMoreThan(o *Finding) bool {
	if f.State != o.State {
		return f.State > o.State
	}
	return f.Operation != o.Operation
}
