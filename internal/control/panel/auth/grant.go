package auth

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// alertsOnly stands in a grant in place of a role.
const alertsOnly = "alerts"

// Grant is a role, or only the right to send alerts, in all channels or in some. The zero value allows nothing.
type Grant struct {
	role         Role
	isAlertsOnly bool
	channels     string // joined by "+", which keeps Token comparable; "": all
}

var channelNamePattern = regexp.MustCompile(`^[a-z0-9][a-z0-9._-]{0,63}$`)

// ParseGrant reads a text such as "admin", "operator:checkout+search" or "alerts:checkout".
func ParseGrant(text string) (Grant, error) {
	name, channels, isLimited := strings.Cut(text, ":")
	role, err := parseRole(name)
	switch {
	case err != nil && name != alertsOnly:
		return Grant{}, fmt.Errorf("unknown role %q (want viewer, operator, admin or alerts)", name)
	case isLimited && role == Viewer:
		return Grant{}, fmt.Errorf("role %q: a viewer sees all channels; only operator, admin and alerts can be limited", text)
	}
	for channel := range strings.SplitSeq(channels, "+") {
		if isLimited && !channelNamePattern.MatchString(channel) {
			return Grant{}, fmt.Errorf("role %q: %q is not a channel name (want a list such as %s:checkout+search)", text, channel, name)
		}
	}
	return Grant{role, name == alertsOnly, channels}, nil
}

// String returns the text that [ParseGrant] reads.
func (g Grant) String() string {
	name := g.role.String()
	if g.isAlertsOnly {
		name = alertsOnly
	}
	return strings.TrimSuffix(name+":"+g.channels, ":")
}

// Role returns the role that the grant gives in every channel. A role that is limited to channels makes its
// user a viewer of the others.
func (g Grant) Role() Role {
	if g.channels != "" {
		return min(g.role, Viewer)
	}
	return g.role
}

// Limited returns the role that the grant gives only in some channels, and those channels. It returns [NoRole] for a
// grant without such a role.
func (g Grant) Limited() (Role, []string) {
	if g.channels == "" {
		return NoRole, nil
	}
	return g.role, strings.Split(g.channels, "+")
}

func (g Grant) isPlainRole() bool { return g == Grant{role: g.role} }

func (g Grant) covers(channel string) bool {
	return g.channels == "" || slices.Contains(strings.Split(g.channels, "+"), channel)
}

type grantsKey struct{}

// CollectGrants returns the context for the end of a sign-in. The result of a provider has only a role, so grants
// pass through the context. That also works if a program wraps the provider.
func CollectGrants(ctx context.Context, into *[]Grant) context.Context {
	return context.WithValue(ctx, grantsKey{}, into)
}

// GiveGrants passes the grants of a user to the caller of [CollectGrants], if there is one.
func GiveGrants(ctx context.Context, grants []Grant) {
	if into, ok := ctx.Value(grantsKey{}).(*[]Grant); ok {
		*into = grants
	}
}
