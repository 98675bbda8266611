package ramp

import (
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// RulesPointingAt returns the names of the entry rules in force that send requests to a colour. If that is the old
// colour, their users take no part in the ramp, and meet the new code all at once.
func RulesPointingAt(ch *sdk.Channel, color sdk.Color, now time.Time) (names []string) {
	for _, rule := range ch.Entry {
		if rule.Color == color && (rule.Expires.IsZero() || now.Before(rule.Expires)) {
			names = append(names, rule.Name)
		}
	}
	return names
}
