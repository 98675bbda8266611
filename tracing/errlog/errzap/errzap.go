// Package errzap is for services: it counts the warnings and errors of a zap logger, as package
// errlog does for slog.
//
//	logger = logger.WithOptions(errzap.Option(app.Client()))
//
// Records of zap have no context, so they count for the colour of the process.
package errzap

import (
	"context"
	"log/slog"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing/errlog"
)

// Option returns an option that counts each record that the logger writes at the level Warn or
// higher.
func Option(client *sdk.Client) zap.Option {
	counter := errlog.NewCounter(client)
	return zap.Hooks(func(e zapcore.Entry) error {
		switch {
		case e.Level >= zapcore.ErrorLevel:
			counter.Count(context.Background(), slog.LevelError)
		case e.Level == zapcore.WarnLevel:
			counter.Count(context.Background(), slog.LevelWarn)
		}
		return nil
	})
}
