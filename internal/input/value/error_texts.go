package value

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textDidYouMean      = message.Declare("value.did-you-mean", "%v; did you mean %s?")
	textWantInteger     = message.Declare("value.want-integer", "a whole number such as 12")
	textAmbiguousNumber = message.Declare("value.ambiguous-number", "%q is an ambiguous number: want %v, without commas")
	textNotNumber       = message.Declare("value.not-number", "%q is not a number: want %v")
	textNotInteger      = message.Declare("value.not-integer", "%q is not a whole number: want an integer such as 12")
	textRounded         = message.Declare("value.rounded", "%q is too large, or was rounded: want %v")
	textDecimalComma    = message.Declare("value.comma", "%q has a comma: want a decimal point, as in %s")
	textWantNumber      = message.Declare("value.want-number", "a number such as 2.5")
	textWantPercentage  = message.Declare("value.want-percentage", "a number such as 5 or 0.5")
	textNotPercentage   = message.Declare("value.not-percentage", "%q is not a percentage: want %v")
	textNotBoolean      = message.Declare("value.not-boolean.v2", "%q is neither true nor false: want true or false%v")
	textWantDuration    = message.Declare("value.want-duration", "a duration such as 30s, 5m or 1h30m")
	textWantTime        = message.Declare("value.want-time", "a date such as 2026-12-24, or a time such as 2026-12-24T08:00:00Z")
	textNoUnit          = message.Declare("value.no-unit", "%q has no unit: want %s or %s")
	textNotDuration     = message.Declare("value.not-duration", "%q is not a duration: want %v")
	textUnknownUnit     = message.Declare("value.unknown-unit", "%q has an unknown unit %q: want %v")
	textAmbiguousTime   = message.Declare("value.ambiguous-time", "%q is ambiguous (a date with an hour, or a Unix time): want %v")
	textYearNotFirst    = message.Declare("value.year-not-first", "%q does not begin with the year, so the order of day and month is ambiguous: want %v")
	textNotTime         = message.Declare("value.not-time", "%q is not a time: want %v")
	textEmptyName       = message.Declare("value.empty-name", "the name is empty")
	textReservedName    = message.Declare("value.reserved-name", "the name is reserved")
	textLongName        = message.Declare("value.long-name", "the name has %d characters, but at most %d are allowed")
	textBadCharacter    = message.Declare("value.bad-character", "character %d is %v")
)
