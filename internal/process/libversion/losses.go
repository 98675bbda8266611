package libversion

// Section is the name of the section of a report that has a list of [Loss]. A process without losses has none.
const Section = "workarounds"

// Loss describes workarounds that are turned off.
type Loss struct {
	Module  string `json:"module"`
	Version string `json:"version"`
	Reason  string `json:"reason"`
	Effect  string `json:"effect"`
}

// declared has the libraries of the linked adapters.
var declared []*Library

// Declare adds a library to those that [Losses] checks, and returns it. Call it only to initialize a package variable.
func Declare(l *Library) *Library {
	declared = append(declared, l)
	return l
}

// Losses returns a loss for each declared library whose private parts are unknown.
func Losses() (losses []Loss) {
	for _, l := range declared {
		if !l.IsKnown() {
			losses = append(losses, Loss{Module: l.Module, Version: l.linkedVersion, Reason: l.obstacle.Error(), Effect: l.UnknownVersionImpact})
		}
	}
	return losses
}
