package value

import (
	"math"
	"strconv"
	"strings"
)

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
		return 0, textAmbiguousNumber.NewError(Shorten(text), textWantInteger.New())
	case err != nil || math.IsNaN(f):
		return 0, textNotNumber.NewError(Shorten(text), textWantInteger.New())
	case f != math.Trunc(f):
		return 0, textNotInteger.NewError(Shorten(text))
	case math.Abs(f) >= 1<<53:
		return 0, textRounded.NewError(Shorten(text), textWantInteger.New())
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
			return 0, textDecimalComma.NewError(Shorten(text), whole+"."+part)
		}
	}
	return 0, textNotNumber.NewError(Shorten(text), textWantNumber.New())
}

// Percent parses a percentage. The percent sign is optional and may follow a space.
func Percent(text string) (float64, error) {
	typed, _ := strings.CutSuffix(strings.TrimSpace(text), "%")
	typed, _ = strings.CutSuffix(typed, "％")
	f, err := Number(typed)
	if err != nil {
		return 0, textNotPercentage.NewError(Shorten(text), textWantPercentage.New())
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
		return false, textNotBoolean.NewError(Shorten(text), Meant(text, "true", "false"))
	}
	return b, nil
}
