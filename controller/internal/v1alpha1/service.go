package v1alpha1

// ServiceState says what the controller does with the template of one service.
type ServiceState string

// The states of a service.
const (
	ServiceCurrent   ServiceState = "Current"   // both colours have the template
	ServiceWaiting   ServiceState = "Waiting"   // for a release, or for the end of one that the service has left
	ServiceInRelease ServiceState = "InRelease" // the running release deploys the template
	ServiceRejected  ServiceState = "Rejected"  // the template was taken back; see [RejectedChange]
	ServiceInvalid   ServiceState = "Invalid"   // the template cannot be used, so the running version stays
)

// Turn is the place of a change in the order of releases after its release has failed. Other changes have none.
type Turn string

// The turns of a change.
const (
	TurnLater Turn = "Later" // its release has failed for no known service, so other changes go first
	TurnNext  Turn = "Next"  // it has waited for another release, and goes before the new changes of its rank
	TurnAlone Turn = "Alone" // it is a removal that was refused, and gets a release of its own
)

// ServiceStatus is the state of one service. A version is "" if the service has none.
type ServiceStatus struct {
	Name  string       `json:"name"`
	State ServiceState `json:"state"`
	// Running is the last accepted version, Previous the one before it, and Wanted that of the template.
	Running  string `json:"running,omitempty"`
	Previous string `json:"previous,omitempty"`
	Wanted   string `json:"wanted,omitempty"`
	// Message explains the state. The condition [TemplateReleased] has the same text.
	Message string `json:"message,omitempty"`
	// Interruptions counts the releases that changes of the template have stopped since the last accepted release.
	Interruptions int32 `json:"interruptions,omitempty"`
	// Turn is set if the wanted version is tried again after a failed release.
	Turn Turn `json:"turn,omitempty"`

	// Calls, Failed, Verdict and Note are the columns of "bluegreen status" for the last release. They are empty if
	// that release had another version than the wanted one.
	Calls   int64  `json:"calls,omitempty"`
	Failed  int64  `json:"failed,omitempty"`
	Verdict string `json:"verdict,omitempty"`
	Note    string `json:"note,omitempty"`
}
