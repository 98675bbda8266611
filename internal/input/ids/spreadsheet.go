package ids

import (
	"regexp"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// asText describes how to prevent a spreadsheet from changing numbers.
const asText = "in the spreadsheet, format the column as text before the ids are put in, and save it again"

// withPoint matches IDs that a program has saved as decimal numbers, because their column had
// empty cells.
var withPoint = regexp.MustCompile(`^[0-9]{3,}\.0$`)

var rounded = regexp.MustCompile(`^[0-9](\.[0-9]+)?[eE]\+?[0-9]+$`)

var (
	// grouped matches numbers that a spreadsheet shows with groups of three digits.
	grouped = regexp.MustCompile(`^[0-9]{1,3}([,'’\x{a0}\x{202f}][0-9]{3})+$`)
	// groupedPhone matches Chinese mobile numbers as phones show them.
	groupedPhone = regexp.MustCompile(`^1[0-9]{2} [0-9]{4} [0-9]{4}$`)
)

// check returns an error if a program has changed an ID, or if a list cannot contain it.
func check(id string) error {
	switch {
	case isNumber(id):
	case grouped.MatchString(id), groupedPhone.MatchString(id):
		return &value.Error{Value: id, Cause: "is a number with its digits in groups", Want: "only the digits, as requests send them"}
	case withPoint.MatchString(id):
		return &value.Error{Value: id, Cause: "is an id that was saved as a decimal number", Want: id[:len(id)-2] + ": " + asText}
	case rounded.MatchString(id):
		return &value.Error{Value: id, Cause: "is an id that a spreadsheet has rounded", Want: "all its digits: " + asText}
	case strings.Contains(id, "#"):
		return &value.Error{Value: id, Cause: "has a #, which no list can hold", Want: "an id without it, or a space before a comment"}
	case strings.ContainsAny(id, "\r\n"):
		return &value.Error{Value: id, Cause: "has a line feed", Want: "a closing quote on each line"}
	case strings.ContainsAny(id, "\"{}") || strings.Trim(id, "'`“”‘’[]") != id:
		return &value.Error{Value: id, Cause: "has a quote or a bracket that is not around the whole id", Want: "one id a line, or a table"}
	}
	return nil
}

// kept is the number of digits that a spreadsheet keeps; it replaces the others with zeros.
const kept = 15

// zeros returns an error if the last digits of all long numbers are zeros, because a spreadsheet
// has rounded them. By chance, this happens in one of 10,000 files.
func zeros(all []string) error {
	lost, first := 0, ""
	for _, id := range all {
		if len(id) <= kept || !isNumber(id) {
			continue
		}
		if strings.Trim(id[kept:], "0") != "" {
			return nil
		}
		if lost += len(id) - kept; first == "" {
			first = id
		}
	}
	if lost < 4 {
		return nil
	}
	return &value.Error{Value: first, Cause: "is an id that a spreadsheet has rounded, like all long ones of the file: they end in zeros", Want: "all its digits: " + asText}
}
