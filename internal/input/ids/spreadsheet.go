package ids

import (
	"regexp"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// formatAsTextAdvice describes how to prevent a spreadsheet from changing numbers.
const formatAsTextAdvice = "format the spreadsheet column as text, enter the ids again and save the file"

// decimalSuffixPattern matches IDs that a program has saved as decimal numbers, because their column had
// empty cells.
var decimalSuffixPattern = regexp.MustCompile(`^[0-9]{3,}\.0$`)

var scientificNotationPattern = regexp.MustCompile(`^[0-9](\.[0-9]+)?[eE]\+?[0-9]+$`)

var (
	// groupedDigitsPattern matches numbers that a spreadsheet shows with groups of three digits.
	groupedDigitsPattern = regexp.MustCompile(`^[0-9]{1,3}([,'’\x{a0}\x{202f}][0-9]{3})+$`)
	// groupedPhonePattern matches Chinese mobile numbers as phones show them.
	groupedPhonePattern = regexp.MustCompile(`^1[0-9]{2} [0-9]{4} [0-9]{4}$`)
)

// validateID returns an error if a program has changed an ID, or if a list cannot contain it.
func validateID(id string) error {
	switch {
	case isNumber(id):
	case groupedDigitsPattern.MatchString(id), groupedPhonePattern.MatchString(id):
		return &value.Error{Value: id, Cause: "contains digit group separators", Want: "only the digits, as requests send them"}
	case decimalSuffixPattern.MatchString(id):
		return &value.Error{Value: id, Cause: "is an id that was saved as a decimal number", Want: id[:len(id)-2] + ": " + formatAsTextAdvice}
	case scientificNotationPattern.MatchString(id):
		return &value.Error{Value: id, Cause: "is an id that a spreadsheet has rounded", Want: "all its digits: " + formatAsTextAdvice}
	case strings.Contains(id, "#"):
		return &value.Error{Value: id, Cause: "contains #, which is not allowed in an id", Want: "an id without #, or a space before the # of a comment"}
	case strings.ContainsAny(id, "\r\n"):
		return &value.Error{Value: id, Cause: "contains a line break", Want: "a closing quote on each line"}
	case strings.ContainsAny(id, "\"{}") || strings.Trim(id, "'`“”‘’[]") != id:
		return &value.Error{Value: id, Cause: "contains a stray quote or bracket", Want: "one id per line, or a table"}
	}
	return nil
}

// spreadsheetPrecisionDigits is the number of digits that a spreadsheet keeps; it replaces the others with zeros.
const spreadsheetPrecisionDigits = 15

// checkNotRoundedToZeros returns an error if the last digits of all long numbers are zeros, because a spreadsheet
// has rounded them. By chance, this happens in one of 10,000 files.
func checkNotRoundedToZeros(all []string) error {
	lost, first := 0, ""
	for _, id := range all {
		if len(id) <= spreadsheetPrecisionDigits || !isNumber(id) {
			continue
		}
		if strings.Trim(id[spreadsheetPrecisionDigits:], "0") != "" {
			return nil
		}
		if lost += len(id) - spreadsheetPrecisionDigits; first == "" {
			first = id
		}
	}
	if lost < 4 {
		return nil
	}
	return &value.Error{Value: first, Cause: "is an id that a spreadsheet has rounded (all long ids in the file end in zeros)", Want: "all its digits: " + formatAsTextAdvice}
}
