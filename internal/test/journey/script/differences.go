package script

// Change is a way in which the later versions of a service differ from the first one.
type Change string

// The changes. With the first two, callers use the name of the service with [NewSuffix]. With the others, the caller
// of a [Consumer] sends an extra message, which only the new code subscribes to.
const (
	RenamesInterface Change = "renames its interface"
	IsReplaced       Change = "is replaced by another service"
	AddsTag          Change = "adds a tag"
	AddsTopic        Change = "adds a topic"
	AddsGroup        Change = "adds a group"
)

// NewSuffix follows the name of a new interface or service.
const NewSuffix = "2"

// The events of extra messages.
const (
	SentExtra    Event = "sent extra"
	HandledExtra Event = "handled extra"
)
