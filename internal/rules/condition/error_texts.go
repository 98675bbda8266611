package condition

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textOutOfRange       = message.Declare("rules.range", "%d is out of range (want %d to %d)")
	textContradiction    = message.Declare("rules.contradiction", "conditions %q and %q cannot both be true")
	textNoneTrue         = message.Declare("rules.none-true", "none of the conditions %q can be true")
	textUnknownAgent     = message.Declare("rules.agent", "%q is not a known class of user agents (want %v)")
	textTooDeep          = message.Declare("rules.nesting", "conditions are nested more than %d levels deep")
	textNoOperator       = message.Declare("rules.no-operator.v2", "the condition has no operator: want one of in, list, prefix, glob, match, number, version, network, agent, percent, thousandths, chance, time, all, any, not")
	textSeveralOperators = message.Declare("rules.operators.v2", "the condition has several operators (%s): use only one, or combine them with all: [{…}, {…}]")
	textNeedsAttribute   = message.Declare("rules.needs-attribute", "operator %s requires an attribute")
	textTakesNoAttribute = message.Declare("rules.takes-no-attribute", "operator %s takes no attribute")
	textBadPercentage    = message.Declare("rules.percentage", "invalid percentage %v: want more than 0 and at most 100, with at most two decimals")
	textBadRegexp        = message.Declare("rules.regexp", "%w (only RE2 syntax is supported: no look-around or back-references)")
	textNotNumber        = message.Declare("rules.number", "%q is not a number")
	textNotVersion       = message.Declare("rules.version-value", "%q is not a version such as 2.3.0")
	textBadNetwork       = message.Declare("rules.network", "%s has bits set beyond its prefix length: want %s")
	textBadName          = message.Declare("document.bad-name", "bad name %q: %v (want %v)")
	textListComment      = message.Declare("rules.list-comment.v2", "%w: line %d: an id must not contain #; to start a comment, put a space before the #")
	textSizeAndLimit     = message.Declare("rules.bytes.v2", "%w: %d bytes (limit %d)")
	textListLongID       = message.Declare("rules.list-long-id.v2", "%w: line %d: the id is %d bytes long (limit %d)")
	textListManyIDs      = message.Declare("rules.list-many-ids.v2", "%w: line %d: more than %d ids")
	textListCompressed   = message.Declare("rules.list-compressed", "%w: %d ids take %d bytes after compression (limit %d); split the list")
	textListSeparator    = message.Declare("rules.list-separator.v2", "%w: the separator line --- is missing after the header")
	textListHeader       = message.Declare("rules.list-header.v2", "%w: got apiVersion %q and revision %d, want apiVersion %s and a revision above 0")
	textUnknownDay       = message.Declare("value.unknown-day", "unknown day %q (want %v)")
	textEmptyWindow      = message.Declare("value.empty-window", "the time window is empty: 'from' and 'to' are both %s")
	textNotTimeOfDay     = message.Declare("value.not-time-of-day", "%q is not a time of day such as 09:00")
)
