// Package errlog is for services: it counts the log records of a service at the levels Warn and
// Error, by the channel and colour of the request. With these counts, a release can stop if its new
// code logs errors.
//
//	logger := slog.New(errlog.New(app.Client(), slog.NewJSONHandler(os.Stderr, nil)))
//	logger.ErrorContext(ctx, "payment refused", "error", err)
//
// Packages errzap and errlogrus do the same for zap and logrus; other loggers call a [Counter].
//
// The agent report contains the counts, and the gates health and errorLogs read them there. The
// metric bluegreen.logs of package tracing exports them too. The content of the records does not
// leave the process.
//
// The context identifies the request, so use the logger's methods with Context. A record without
// a request in its context counts for the colour of the process.
package errlog

import (
	"context"
	"log/slog"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// handler counts records and passes them on.
type handler struct {
	slog.Handler
	counter *Counter
}

// New returns a handler that counts records and passes them to next. It does not count records
// for which next is not enabled. One handler per process is enough; several loggers may share it.
func New(client *sdk.Client, next slog.Handler) slog.Handler {
	return handler{next, NewCounter(client)}
}

// Handle implements [slog.Handler].
func (h handler) Handle(ctx context.Context, r slog.Record) error {
	h.counter.Count(ctx, r.Level)
	return h.Handler.Handle(ctx, r)
}

// WithAttrs implements [slog.Handler].
func (h handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return handler{h.Handler.WithAttrs(attrs), h.counter}
}

// WithGroup implements [slog.Handler].
func (h handler) WithGroup(name string) slog.Handler {
	return handler{h.Handler.WithGroup(name), h.counter}
}
