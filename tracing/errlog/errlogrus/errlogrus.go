// Package errlogrus is for services: it counts the warnings and errors of a logrus logger, as
// package errlog does for slog.
//
//	logrus.AddHook(errlogrus.Hook(app.Client()))
//	logrus.WithContext(ctx).Error("payment refused")
//
// A record without a request in its context counts for the colour of the process.
package errlogrus

import (
	"context"
	"log/slog"

	"github.com/sirupsen/logrus"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing/errlog"
)

// Hook returns a hook that counts each record that the logger writes at the level Warn or higher.
func Hook(client *sdk.Client) logrus.Hook { return hook{errlog.NewCounter(client)} }

type hook struct{ counter *errlog.Counter }

// Levels implements [logrus.Hook].
func (hook) Levels() []logrus.Level {
	return []logrus.Level{logrus.PanicLevel, logrus.FatalLevel, logrus.ErrorLevel, logrus.WarnLevel}
}

// Fire implements [logrus.Hook].
func (h hook) Fire(e *logrus.Entry) error {
	ctx, level := e.Context, slog.LevelError
	if ctx == nil {
		ctx = context.Background()
	}
	if e.Level == logrus.WarnLevel {
		level = slog.LevelWarn
	}
	h.counter.Count(ctx, level)
	return nil
}
