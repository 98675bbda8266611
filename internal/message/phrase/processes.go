package phrase

import "github.com/bluegreen-go/bluegreen/internal/message"

// reports matches the problems that processes report, and the errors for their reports.
var reports = []message.Format{
	message.Declare("report.older-revision", "the document's revision is older than the revision in use%v"),
	message.Declare("report.same-revision", "the document has changed without a new revision%v"),
	message.Declare("report.got-revision", " (got %d, using %d); publish it again with a higher revision"),
	message.Declare("report.still-revision", " (still %d); publish it again with a higher revision"),
	message.Declare("report.kept", "the document is missing or has an older revision; keeping revision %d"),
	message.Declare("report.gone", "the document is missing; keeping revision %d"),
	message.Declare("report.missing", "the document is missing"),
	message.Declare("report.not-in-index", "the channel is active, but not in the index"),
	message.Declare("report.other-owner", "service %q belongs to active channel %q"),
	message.Declare("report.section", "section %s is omitted from the report: %v"),
	message.Declare("report.section-size", "the section is larger than %d bytes"),
	message.Declare("report.more", "and %d more"),
	message.Declare("report.version", "report: invalid format version %d"),
	message.Declare("report.anonymous", "report: the service name or the boot id is missing"),
	message.Declare("report.other-process", "the report belongs to a different process"),
	message.Declare("report.parts", "the report's parts are incomplete or inconsistent"),
	message.Declare("report.numbered", "report %d: %v"),
	message.Declare("report.process", "nacos: agent %s at %s: %v"),
}

// problemLists matches the problems of one process, which are joined by semicolons.
var problemLists = []message.Format{
	message.Declare("problems.and-channel", "%v; channel %s: %v"),
	message.Declare("problems.and-index", "%v; index: %v"),
	message.Declare("problems.and-section", "%v; section %s is omitted from the report: %v"),
	message.Declare("problems.and-kept", "%v; %s: the document is missing or has an older revision; keeping revision %d"),
	message.Declare("problems.and-more", "%v; and %d more"),
}

// carried matches the errors for the routing data of a request.
var carried = []message.Format{
	message.Declare("carried.syntax", "tracing: the request's colour decisions are malformed"),
	message.Declare("carried.too-long", "tracing: the request's colour decisions are too long"),
	message.Declare("carried.order", "tracing: channels are duplicated or out of order"),
	message.Declare("carried.color", "tracing: unknown colour letter"),
	message.Declare("carried.version", "tracing: the request's colour decisions use a newer format"),
	message.Declare("carried.doubled", "tracing: the request carries several different decisions"),
}
