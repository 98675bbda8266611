package value

import (
	"math"
	"strconv"
	"strings"
)

const expectedIntegerFormat = "a whole number such as 12"

// Whole parses an integer in decimal digits. It accepts 12.0 but not 12.5.
func Whole(text string) (int64, error) {
	typed := strings.TrimSpace(text)
	n, err := strconv.ParseInt(typed, 10, 64)
	if err == nil {
		return n, nil
	}
	f, err := strconv.ParseFloat(typed, 64)
	switch {
	case err != nil && strings.Contains(typed, ",") && strings.Trim(typed, "+-0123456789,") == "":
		return 0, &Error{Value: text, Cause: "is an ambiguous number", Want: expectedIntegerFormat + ", without commas"}
	case err != nil || math.IsNaN(f):
		return 0, &Error{Value: text, Cause: "is not a number", Want: expectedIntegerFormat}
	case f != math.Trunc(f):
		return 0, &Error{Value: text, Cause: "is not a whole number", Want: "an integer such as 12"}
	case math.Abs(f) >= 1<<53:
		return 0, &Error{Value: text, Cause: "is too large, or was rounded", Want: expectedIntegerFormat}
	}
	return int64(f), nil
}

// Number parses a decimal number.
func Number(text string) (float64, error) {
	typed := strings.TrimSpace(text)
	f, err := strconv.ParseFloat(typed, 64)
	if err == nil && !math.IsNaN(f) && !math.IsInf(f, 0) {
		return f, nil
	}
	if whole, part, found := strings.Cut(typed, ","); found {
		if _, err := strconv.ParseFloat(whole+"."+part, 64); err == nil {
			return 0, &Error{Value: text, Cause: "has a comma", Want: "a decimal point, as in " + whole + "." + part}
		}
	}
	return 0, &Error{Value: text, Cause: "is not a number", Want: "a number such as 2.5"}
}

// Percent parses a percentage. The percent sign is optional and may follow a space.
func Percent(text string) (float64, error) {
	typed, _ := strings.CutSuffix(strings.TrimSpace(text), "%")
	typed, _ = strings.CutSuffix(typed, "％")
	f, err := Number(typed)
	if err != nil {
		return 0, &Error{Value: text, Cause: "is not a percentage", Want: "a number such as 5 or 0.5"}
	}
	return f, nil
}

// Bool parses true and false, and also yes, no, on and off, like YAML.
func Bool(text string) (bool, error) {
	typed := strings.ToLower(strings.TrimSpace(text))
	switch typed {
	case "yes", "on", "y":
		return true, nil
	case "no", "off", "n":
		return false, nil
	}
	b, err := strconv.ParseBool(typed)
	if err != nil {
		return false, Unknown(text, "is neither true nor false", "true", "false")
	}
	return b, nil
}
