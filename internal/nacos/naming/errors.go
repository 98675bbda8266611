package naming

import (
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// IsNotConnected reports whether a client has refused a request because it has no connection.
// nacos-sdk-go has no error type for this, so IsNotConnected checks the text.
func IsNotConnected(err error) bool { return containsText(err, "client not connected") }

// IsReconnecting reports whether a client has reached a server, and now replaces its connection. A busy server causes
// this if it receives the first request before it has registered the connection.
func IsReconnecting(err error) bool {
	return containsText(err, "current status:UNHEALTHY") || containsText(err, "Connection is unregistered")
}

// IsConnectionError reports whether a request has failed because of the connection, and not because
// of its content. The client then reconnects, so the same request can succeed later.
func IsConnectionError(err error) bool {
	return IsNotConnected(err) || IsReconnecting(err) ||
		slices.Contains([]codes.Code{codes.DeadlineExceeded, codes.Unavailable, codes.Canceled}, status.Code(err))
}

// containsText reports whether err or an error that it wraps contains the text. A wrapper may omit
// the text of its cause.
func containsText(err error, text string) bool {
	if err == nil {
		return false
	}
	if strings.Contains(err.Error(), text) {
		return true
	}
	switch e := err.(type) { //nolint:errorlint // this function unwraps
	case interface{ Unwrap() error }:
		return containsText(e.Unwrap(), text)
	case interface{ Unwrap() []error }:
		return slices.ContainsFunc(e.Unwrap(), func(cause error) bool { return containsText(cause, text) })
	}
	return false
}
