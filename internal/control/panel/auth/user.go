package auth

import (
	"context"
	"net"
	"net/http"
	"slices"
)

// User is the sender of a request.
type User struct {
	Name   string
	Role   Role    // in every channel
	Grants []Grant // further rights
}

// RoleIn returns the user's role in a channel. For "", it returns the role in every channel.
func (u User) RoleIn(channel string) Role {
	role := u.Role
	for _, g := range u.Grants {
		if g.covers(channel) {
			role = max(role, g.role)
		}
	}
	return role
}

// MayOperateAnyChannel reports whether the user is an operator of at least one channel.
func (u User) MayOperateAnyChannel() bool {
	return u.Role >= Operator || slices.ContainsFunc(u.Grants, func(g Grant) bool { return g.role >= Operator })
}

// MayAlert reports whether the user's alerts apply to a channel.
func (u User) MayAlert(channel string) bool {
	return u.RoleIn(channel) >= Operator || slices.ContainsFunc(u.Grants, func(g Grant) bool { return g.isAlertsOnly && g.covers(channel) })
}

// MayAlertAnyChannel reports whether the user's alerts apply to at least one channel.
func (u User) MayAlertAnyChannel() bool {
	return u.MayOperateAnyChannel() || slices.ContainsFunc(u.Grants, func(g Grant) bool { return g.isAlertsOnly })
}

// RoleFromRequest returns the role of the request's user in the channel that the path names. If it names none,
// that is the role in every channel.
func RoleFromRequest(r *http.Request) Role { return UserFromRequest(r).RoleIn(r.PathValue("channel")) }

type userKey struct{}

// UserFromRequest returns the user that [WithUser] has added to the request.
func UserFromRequest(r *http.Request) User {
	u, _ := r.Context().Value(userKey{}).(User)
	return u
}

// WithUser returns a copy of the request with its user.
func WithUser(r *http.Request, u User) *http.Request {
	return r.WithContext(context.WithValue(r.Context(), userKey{}, u))
}

// ClientAddress returns the address of the client, without its port.
func ClientAddress(r *http.Request) string {
	host, _, err := net.SplitHostPort(r.RemoteAddr)
	if err != nil {
		return r.RemoteAddr
	}
	return host
}
