package record

// route is the list of steps that a release follows, and what comes after its abort. The machine decides by the route
// alone. The flags of [State] are its stored and exported form, which only this file translates.
type route int

// The routes.
const (
	forward           route = iota // the steps of the plan
	witnessing                     // the second colour gets the old code; forward follows
	returning                      // the first colour gets the old code, with the gates and holds of the plan
	turningBack                    // the abort of a rollback; returningAtOnce follows
	returningAtOnce                // like returning, without gates and holds
	restoring                      // the second colour gets the old code, and then the first
	restoringReversed              // the same in the other order
)

func (s State) route() route {
	switch {
	case s.Witness:
		return witnessing
	case s.Rollback && s.Reversed:
		return restoringReversed
	case s.Rollback:
		return restoring
	case s.Back && s.ByRollback:
		return returningAtOnce
	case s.Back:
		return returning
	case s.ByRollback:
		return turningBack
	}
	return forward
}

// on returns the state with another route.
func (s State) on(r route) State {
	s.Witness = r == witnessing
	s.Rollback = r.restoresSecond()
	s.Reversed = r == restoringReversed
	s.Back = r.returnsFirst()
	s.ByRollback = r.skipsDelays()
	return s
}

func (r route) restoresBoth() bool   { return r == restoring || r == restoringReversed }
func (r route) restoresSecond() bool { return r == witnessing || r.restoresBoth() }
func (r route) returnsFirst() bool   { return r == returning || r == returningAtOnce }
func (r route) skipsDelays() bool    { return r == turningBack || r == returningAtOnce }

// hurried returns the route after the command rollback, if the second colour still has the old code.
func (r route) hurried() route {
	if r.returnsFirst() {
		return returningAtOnce
	}
	return turningBack
}

// ReturnsFirstColor reports whether the steps bring the first colour back with the old code, which the second one still has.
func (s State) ReturnsFirstColor() bool { return s.route().returnsFirst() }

// RestoresSecondColor reports whether the steps deploy the old code to the second colour, in a rollback or as a witness.
func (s State) RestoresSecondColor() bool { return s.route().restoresSecond() }

// DeploysWitness reports whether only the second colour gets the old code, and the release continues after that.
func (s State) DeploysWitness() bool { return s.route() == witnessing }

// SkipsDelays reports whether a rollback has begun the abort or the return of the first colour, which then has no gates and holds.
func (s State) SkipsDelays() bool { return s.route().skipsDelays() }
