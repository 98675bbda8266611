// Package access decides whether the panel serves a request. It checks the client's address, the
// origin of a form, the user's role, the rate of requests and the size of the body.
package access
