package versionset

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/line"
)

// RefusedError reports a step that does not fit the current state of a line. Nothing was
// published.
type RefusedError struct {
	Line   string
	Detail string
}

// Error returns the line and the reason.
func (e *RefusedError) Error() string { return fmt.Sprintf("version sets of %s: %s", e.Line, e.Detail) }

func newRefusedError(l *line.Line, format string, args ...any) error {
	return &RefusedError{l.Name, fmt.Sprintf(format, args...)}
}

// Step returns the next document of a line, or an error if the step is not allowed. It is a pure
// function with a description for the history.
type Step struct {
	description  string
	nextDocument func(cur *line.Line, sign sdk.PublishInfo) (*line.Line, error)
	// needsOperator means that only an operator who gives a reason may decide on the step.
	needsOperator bool
	// retryOnConflict means that the step is applied again to the new document after a conflict. Other
	// steps depend on the document that the operator has seen, so they are not repeated.
	retryOnConflict bool
}

// apply returns the result of the step, or cur if the step changes nothing. The new revision is
// higher than that of cur and than known, the highest one that a process follows. After a restore
// from an old backup, known may be the higher one.
func (s Step) apply(cur *line.Line, known int64, sign sdk.PublishInfo) (*line.Line, error) {
	next, err := s.nextDocument(cur, sign)
	if err != nil || next == cur {
		return cur, err
	}
	next.Revision, next.Publish = max(cur.Revision, known)+1, sign
	for i := range next.Sets {
		set := &next.Sets[i]
		switch {
		case next.PercentOf(set.Name) > 0:
			set.Closed = 0
		case set.Closed == 0 || known > cur.Revision:
			set.Closed = next.Revision
		}
	}
	return next, next.Validate()
}

// newDocument returns a new line with one set, which all units take.
func newDocument(name string, set line.Set) *line.Line {
	return &line.Line{APIVersion: sdk.APIVersion, Name: name, Current: set.Name, Percent: 100, Sets: []line.Set{set}}
}

// newAddSetStep adds a set that no unit takes yet.
func newAddSetStep(set line.Set) Step {
	return Step{description: "add " + set.Name, nextDocument: func(cur *line.Line, sign sdk.PublishInfo) (*line.Line, error) {
		if present := cur.Set(set.Name); present != nil {
			if !maps.Equal(present.Values, set.Values) {
				return nil, newRefusedError(cur, "version set %s already exists with other values and cannot be changed: choose a new name", set.Name)
			}
			return cur, nil
		}
		if slices.Contains(cur.Retired, set.Name) {
			return nil, newRefusedError(cur, "the name %s belongs to a retired version set: choose a new name", set.Name)
		}
		next := cur.Clone()
		set.By, set.At = sign.By, sign.At
		next.Sets = append(next.Sets, set)
		return next, nil
	}}
}

// Swap makes a set the current one, for a percentage of new units. The set that all units took
// before becomes the previous one.
func Swap(set string, percent float64) Step {
	return Step{description: fmt.Sprintf("swap to %s, %v %%", set, percent), nextDocument: func(cur *line.Line, _ sdk.PublishInfo) (*line.Line, error) {
		serving := cur.Current
		if cur.Percent == 0 {
			serving = cur.Previous
		}
		switch {
		case cur.Set(set) == nil:
			return nil, newRefusedError(cur, "%v: %q", line.ErrNoSet, set)
		case cur.Zero != nil:
			return nil, newRefusedError(cur, "%s; an operator must lift it first", cur.Zero)
		case set == cur.Current:
			return nil, newRefusedError(cur, "%s is already the current version set; change its percentage instead", set)
		case cur.Percent > 0 && cur.Percent < 100:
			return nil, newRefusedError(cur, "%v %% of new units of work use set %s and the rest use %s: raise one set to 100 %% first, or roll back", cur.Percent, cur.Current, cur.Previous)
		case set == serving:
			return nil, newRefusedError(cur, "all new units of work already use set %s: roll back to make it the current set", set)
		}
		next := cur.Clone()
		next.Current, next.Previous, next.Percent = set, serving, percent
		return next, nil
	}}
}

// Percent changes the percentage of new units that take the current set.
func Percent(percent float64) Step {
	return Step{description: fmt.Sprintf("%v %%", percent), nextDocument: func(cur *line.Line, _ sdk.PublishInfo) (*line.Line, error) {
		switch {
		case cur.Zero != nil && percent > 0:
			return nil, newRefusedError(cur, "%s; an operator must lift it first", cur.Zero)
		case cur.Previous == "" && percent < 100:
			return nil, newRefusedError(cur, "there is no previous version set for the remaining units of work")
		}
		if percent == cur.Percent {
			return cur, nil
		}
		next := cur.Clone()
		next.Percent = percent
		return next, nil
	}}
}

// Rollback makes the previous set the current one, for all new units. Afterwards there is no
// previous set, because an older one is not known to be good, and a repeated rollback must not
// bring the fault back.
func Rollback() Step {
	return Step{description: "rollback", nextDocument: func(cur *line.Line, _ sdk.PublishInfo) (*line.Line, error) {
		if cur.Previous == "" {
			return nil, newRefusedError(cur, "there is no previous version set to replace %s", cur.Current)
		}
		next := cur.Clone()
		next.Current, next.Previous, next.Percent = cur.Previous, "", 100
		return next, nil
	}}
}

// Zero makes all new units take the previous set, and keeps the current one at 0 % until [Lift].
// A repeated Zero changes nothing.
func Zero(why string) Step {
	return Step{description: "zero", retryOnConflict: true, nextDocument: func(cur *line.Line, sign sdk.PublishInfo) (*line.Line, error) {
		if cur.Zero != nil {
			return cur, nil
		}
		if cur.Previous == "" {
			return nil, newRefusedError(cur, "there is no previous version set to replace %s", cur.Current)
		}
		next := cur.Clone()
		next.Percent, next.Zero = 0, &line.Zero{Set: cur.Current, By: sign.By, At: sign.At, Why: why}
		return next, nil
	}}
}

// Lift ends a [Zero]. It does not change the percentage. Only an operator can call it, with a note:
// see [store.WithNote].
func Lift() Step {
	return Step{description: "lift", needsOperator: true, nextDocument: func(cur *line.Line, _ sdk.PublishInfo) (*line.Line, error) {
		if cur.Zero == nil {
			return nil, newRefusedError(cur, "no version set is kept at zero")
		}
		next := cur.Clone()
		next.Zero = nil
		return next, nil
	}}
}

// newGrayRulesStep replaces the rules that select the first units for the current set.
func newGrayRulesStep(gray line.Gray) Step {
	return Step{description: "gray rules", nextDocument: func(cur *line.Line, _ sdk.PublishInfo) (*line.Line, error) {
		if reflect.DeepEqual(gray, cur.Gray) {
			return cur, nil
		}
		next := cur.Clone()
		next.Gray = gray
		return next, nil
	}}
}

// maxRetiredSetNames limits the number of names of retired sets that a document keeps.
const maxRetiredSetNames = 200

// newRetireStep removes a set permanently. It returns an error if new units may take the set. The caller
// must check that no unit still runs on it.
func newRetireStep(set string) Step {
	return Step{description: "retire " + set, nextDocument: func(cur *line.Line, _ sdk.PublishInfo) (*line.Line, error) {
		switch {
		case slices.Contains(cur.Retired, set):
			return cur, nil
		case cur.Set(set) == nil:
			return nil, newRefusedError(cur, "%v: %q", line.ErrNoSet, set)
		case cur.PercentOf(set) > 0:
			return nil, newRefusedError(cur, "%v %% of new units of work use set %s", cur.PercentOf(set), set)
		case set == cur.Current:
			return nil, newRefusedError(cur, "%s is the current version set, although it gets 0 %% of the units of work: roll back first", set)
		}
		next := cur.Clone()
		if next.Previous == set {
			next.Previous = ""
		}
		next.Sets = slices.DeleteFunc(next.Sets, func(s line.Set) bool { return s.Name == set })
		next.Retired = append(next.Retired, set)
		next.Retired = next.Retired[max(0, len(next.Retired)-maxRetiredSetNames):]
		return next, nil
	}}
}
