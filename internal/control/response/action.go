package response

// Action is what the runner does next.
type Action struct {
	Kind  ActionKind
	Event Event
}

// ActionKind is the kind of an [Action].
type ActionKind int

// The kinds of actions. Those from Store on interrupt the work of the runner.
const (
	Stay           ActionKind = iota // observe again
	Proceed                          // the wait before or after the step is over
	Tell                             // tell people the reason, and observe again
	Store                            // store the state with the event, and continue from there
	Question                         // store the state, and wait for an operator
	FailGate                         // store the state; the release aborts if the old code can serve, and stops otherwise
	DeployWitness                    // store the state; the second colour gets the old code again
	DismissWitness                   // store the state; the second colour gets the new code again
)
