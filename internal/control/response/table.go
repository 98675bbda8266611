package response

// Condition is a column of [Table]. It follows from the findings and the load.
type Condition int

// The conditions. If several hold, the first one with a possible reaction decides.
const (
	Overloaded        Condition = iota // a half suffers at a load that no half has been shown to carry
	Worse                              // than the other colour, with proof
	BystanderAlone                     // a bystander has trouble on one colour
	FailsPlainly                       // a tenth or more of the requests, without proof yet
	WorseThanEarlier                   // than the old code was, which has no requests now
	Different                          // the change may be intended, or the code may not be its cause
	Suspect                            // something looks worse, without proof
	BothSuffer                         // both colours are worse than the baseline
	FirstSuffersAlone                  // the first colour is worse than the baseline, and than the second one with the same code
	WorseThanBaseline                  // for longer than a burst
	BystanderSuffers                   // a bystander is worse than the baseline, or looks worse in the verdict
)

// Reaction is what a condition causes.
type Reaction int

// The reactions.
const (
	NoReaction   Reaction = iota
	Wait                  // the share does not rise; an operator decides if that lasts
	Notify                // tell people, and continue
	Ask                   // an operator accepts the finding or goes back
	FallBack              // the colour waits for its verdict with its first share
	Compare               // the old code gets a share again
	Equalize              // both halves get equal load
	AwaitOutside          // tell people, and continue when the harm ends
	Witness               // tell people; if the harm lasts, the second colour gets the old code again
	Spare                 // the traffic leaves the colour that suffers, and an operator decides
	Abort
	Avoid    // the requests leave the colour on trial, and an operator decides
	Withhold // the new code loses its share, to show whether it harms both colours
)

// Table says what each condition causes in each phase. modes.md shows it, and docs/response.md summarizes it.
var Table = map[Phase]map[Condition]Reaction{
	FirstDrain:      {Overloaded: Equalize, Suspect: Wait, BothSuffer: AwaitOutside, WorseThanBaseline: Equalize},
	FirstDeployment: {WorseThanBaseline: Notify},
	Ramp: {
		Overloaded: Equalize, Worse: Abort, BystanderAlone: Avoid, FailsPlainly: FallBack, Different: Ask, Suspect: Wait, BothSuffer: Withhold, WorseThanBaseline: Notify,
	},
	FullLoad: {
		Overloaded: Equalize, Worse: Abort, BystanderAlone: Avoid, WorseThanEarlier: Compare, Different: Ask, Suspect: Wait, BothSuffer: AwaitOutside, WorseThanBaseline: Compare,
		BystanderSuffers: Compare,
	},
	SecondDeployment: {WorseThanBaseline: Witness},
	SecondColor:      {Overloaded: Equalize, Worse: Spare, BystanderAlone: Avoid, FailsPlainly: FallBack, Different: Ask, Suspect: Wait, FirstSuffersAlone: Spare, WorseThanBaseline: Witness},
	LastWatch:        {Worse: Spare, BystanderAlone: Avoid, FailsPlainly: FallBack, Different: Ask, Suspect: Wait, FirstSuffersAlone: Spare, WorseThanBaseline: Witness},
	Return:           {Worse: Spare, BystanderAlone: Spare, Different: Spare, Suspect: Wait, WorseThanBaseline: Notify},
}

// CanStop reports whether a finding can keep a release from continuing in the phase.
func (p Phase) CanStop() bool { return Table[p][Suspect] == Wait }
