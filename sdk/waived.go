package sdk

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
)

// IsWaived reports whether [Channel.Waived] lists the service for the colour.
func (c *Channel) IsWaived(service string, color Color) bool {
	return c.Waived != nil && color != Neutral && slices.Contains(c.Waived.Of(color), service)
}

// isWaivedAbsence reports whether a blocker only says that a waived service has no usable instance.
func (c *Channel) isWaivedAbsence(blocker Blocker) bool {
	return !wiretext.StillListed.Is(blocker) && slices.ContainsFunc(Colors[:], func(color Color) bool {
		service, ok := wiretext.ServiceOf(blocker, color)
		return ok && c.IsWaived(service, color)
	})
}
