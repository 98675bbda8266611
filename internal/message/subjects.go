package message

// Formats with which errors of many packages name their subject. The last argument is the cause.
var (
	AboutChannel  = Declare("prefix.channel", "channel %s: %w")
	AboutRelease  = Declare("prefix.release", "release of %s: %w")
	AboutPlan     = Declare("prefix.plan", "plan: %w")
	AboutIndex    = Declare("prefix.index", "index: %w")
	AboutAgents   = Declare("prefix.agents", "agents: %w")
	AboutGate     = Declare("prefix.gate", "gate %s: %w")
	AboutDocument = Declare("prefix.document", "document %s: %w")
	AboutList     = Declare("rules.list", "list %s: %w")
	AboutLine     = Declare("prefix.line", "line %d: %w")
	// About is for a name that needs no translation, such as a field or a service.
	About = Declare("prefix.field", "%s: %w")
)

// Because is for an error that wraps a sentinel error and its cause, or adds a message to a sentinel error.
var Because = Declare("because", "%w: %w")

// WithDetail is for a cause that is followed by another one in parentheses.
var WithDetail = Declare("with-detail", "%w (%w)")

// WithReason is for the note of a revision: the step, and the reason that an operator has added.
var WithReason = Declare("note.with-reason", "%s: %s")

// Semicolon is the format with which [Join] joins two messages.
var Semicolon = Declare("list", "%s; %s")
