package auth

import (
	"context"
	"net"
	"net/http"
)

// User is the sender of a request.
type User struct {
	Name string
	Role Role
}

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
