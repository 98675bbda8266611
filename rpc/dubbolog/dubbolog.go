// Package dubbolog is for services: it forwards dubbo-go's log to slog. It is a logger driver of
// dubbo-go, because dubbo-go creates a new logger, with the configured driver, whenever it loads a
// file or an instance.
package dubbolog

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/logger"

	gostlogger "github.com/dubbogo/gost/log/logger"

	"github.com/bluegreen-go/bluegreen/rpc/internal/falsewarning"
)

// Driver is the name of the driver in dubbo-go's configuration: set dubbo.logger.driver in a file,
// or use [With] for an instance. The driver ignores the level in that configuration; the level of
// the slog handler applies.
const Driver = "slog"

// Register makes the given logger the target of the driver, and of everything that dubbo-go logs
// from now on. Call it before dubbo.Load or dubbo.NewInstance.
func Register(to *slog.Logger) {
	b := slogBridge{to.Handler()}
	extension.SetLogger(Driver, func(*common.URL) (logger.Logger, error) { return b, nil })
	logger.SetLogger(b)
	gostlogger.SetLogger(b)
}

// With returns the option for dubbo.WithLogger that selects the driver.
func With() logger.Option { return func(o *logger.Options) { o.Logger.Driver = Driver } }

type slogBridge struct{ logger slog.Handler }

func (b slogBridge) Debug(args ...any) { b.log(slog.LevelDebug, "", args) }
func (b slogBridge) Info(args ...any)  { b.log(slog.LevelInfo, "", args) }
func (b slogBridge) Warn(args ...any)  { b.log(slog.LevelWarn, "", args) }
func (b slogBridge) Error(args ...any) { b.log(slog.LevelError, "", args) }

// Fatal ends the process, as dubbo-go's own drivers do.
func (b slogBridge) Fatal(args ...any) { b.log(slog.LevelError, "", args); os.Exit(1) }

func (b slogBridge) Debugf(format string, args ...any) { b.log(slog.LevelDebug, format, args) }
func (b slogBridge) Infof(format string, args ...any)  { b.log(slog.LevelInfo, format, args) }
func (b slogBridge) Warnf(format string, args ...any)  { b.log(slog.LevelWarn, format, args) }
func (b slogBridge) Errorf(format string, args ...any) { b.log(slog.LevelError, format, args) }

// Fatalf ends the process, as dubbo-go's own drivers do.
func (b slogBridge) Fatalf(format string, args ...any) {
	b.log(slog.LevelError, format, args)
	os.Exit(1)
}

// callerDepth is the number of stack frames between runtime.Callers and the code that logs: log, the
// method of slogBridge, and the function of the same name in gost.
const callerDepth = 4

func (b slogBridge) log(level slog.Level, format string, args []any) {
	ctx := context.Background()
	if !b.logger.Enabled(ctx, level) {
		return
	}
	text := fmt.Sprint(args...)
	if format != "" {
		text = fmt.Sprintf(format, args...)
	}
	if falsewarning.Matches(text) {
		return
	}
	var pc [1]uintptr
	runtime.Callers(callerDepth, pc[:])
	_ = b.logger.Handle(ctx, slog.NewRecord(time.Now(), level, text, pc[0]))
}
