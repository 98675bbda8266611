// Package login serves the pages that sign a user in and out, with a token or through an identity
// provider.
package login
