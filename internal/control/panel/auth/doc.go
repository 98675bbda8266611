// Package auth finds out which user has sent a request: it has the roles, tokens and sessions of the
// panel, and its audit log. It writes no pages.
package auth
