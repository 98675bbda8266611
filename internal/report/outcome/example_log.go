package outcome

import (
	"context"
	"fmt"
	"log/slog"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message/secret"
)

// maxLoggedErrorBytes limits the text of an error in the log.
const maxLoggedErrorBytes = 2 << 10

type exampleLogKey struct{}

// IsExampleLog reports whether ctx is that of the log record of an [Example]. Such a record is no warning of the
// application, so no gate may count it.
func IsExampleLog(ctx context.Context) bool { return ctx.Value(exampleLogKey{}) != nil }

// logExample writes the line that leads from the ID in a report to the error. err may be nil.
func (c *Channel) logExample(k Key, result Mark, trace Trace, err error) {
	logger := c.recorder.Logger.Load()
	if logger == nil {
		return
	}
	level, text, nameKey, idKey := slog.LevelWarn, "bluegreen: a request failed during a release", "operation", "trace_id"
	switch {
	case k.Kind == Attempt:
		text, nameKey = "bluegreen: a call to another service failed during a release", "called_service"
	case result.Kind == Missed:
		level, text = slog.LevelInfo, "bluegreen: a business outcome was not ok during a release"
	case !result.IsFailure():
		level, text = slog.LevelInfo, "bluegreen: a request was rejected during a release"
	}
	if trace.State == Untraced {
		idKey = "log_id"
	}
	args := []any{idKey, trace.String(), "channel", c.name, "release", c.releaseID, nameKey, k.Name, "status", result.Name}
	if err != nil {
		cleaned := secret.Hide(fmt.Sprint(err)) // unlike Error, Sprint survives a nil pointer
		args = append(args, "error", strings.ToValidUTF8(cleaned[:min(len(cleaned), maxLoggedErrorBytes)], ""))
	}
	logger.Log(context.WithValue(context.Background(), exampleLogKey{}, true), level, text, args...)
}
