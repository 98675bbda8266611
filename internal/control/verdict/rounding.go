package verdict

import (
	"cmp"
	"strconv"
	"time"
)

// formatApart formats a value and its limit like [strconv.FormatFloat]. It adds digits until the texts compare
// as the numbers do, so that no answer reads "0.50 is below 0.50".
func formatApart(value, limit float64, format byte, precision int) (valueText, limitText string) {
	for ; ; precision++ {
		valueText, limitText = strconv.FormatFloat(value, format, precision, 64), strconv.FormatFloat(limit, format, precision, 64)
		if valueText != limitText || cmp.Compare(value, limit) == 0 {
			return valueText, limitText
		}
	}
}

// roundApart rounds a duration and its limit to milliseconds, unless that makes them equal.
func roundApart(value, limit time.Duration) (roundedValue, roundedLimit time.Duration) {
	if v, l := value.Round(time.Millisecond), limit.Round(time.Millisecond); v != l {
		return v, l
	}
	return value, limit
}
