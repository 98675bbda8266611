// Package errlog counts the log records of a service at the levels Warn and Error, by the channel
// and colour of the request. With these counts, a release can stop if its new code logs errors.
//
//	logger := slog.New(errlog.New(client, slog.NewJSONHandler(os.Stderr, nil)))
//	logger.ErrorContext(ctx, "payment refused", "error", err)
//
// The agent report contains the counts, and the gate errorLogs of a release reads them there. The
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
	"github.com/bluegreen-go/bluegreen/tracing"
)

// part is the name under which agents report that they count log records; see package
// control/gate.
const part = "logs"

// handler counts records and passes them on.
type handler struct {
	slog.Handler
	client *sdk.Client
}

// New returns a handler that counts records and passes them to next. It does not count records
// for which next is not enabled. One handler per process is enough; several loggers may share it.
func New(client *sdk.Client, next slog.Handler) slog.Handler {
	client.AddPart(part, sdk.PartFunc(func(*sdk.Channel) []string { return nil }))
	return handler{next, client}
}

// Handle implements [slog.Handler].
func (h handler) Handle(ctx context.Context, r slog.Record) error {
	if r.Level >= slog.LevelWarn {
		h.count(ctx, r.Level >= slog.LevelError)
	}
	return h.Handler.Handle(ctx, r)
}

// WithAttrs implements [slog.Handler].
func (h handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return handler{h.Handler.WithAttrs(attrs), h.client}
}

// WithGroup implements [slog.Handler].
func (h handler) WithGroup(name string) slog.Handler {
	return handler{h.Handler.WithGroup(name), h.client}
}

func (h handler) count(ctx context.Context, isError bool) {
	if trail := tracing.FromContext(ctx); trail != nil {
		for _, d := range trail.Decisions() {
			h.add(d.Channel, d.Color, isError)
		}
		return
	}
	id := h.client.Identity()
	for _, ch := range h.client.Rules().Channels() {
		if ch.IsActive() && ch.Has(id.Service) {
			h.add(ch.Name, id.Color, isError)
		}
	}
}

func (h handler) add(channel string, color sdk.Color, isError bool) {
	if color == sdk.Neutral {
		return
	}
	c := h.client.Activity().Counter(channel)
	if isError {
		c.LoggedError(color)
	} else {
		c.LoggedWarning(color)
	}
}
