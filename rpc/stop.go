package rpc

import (
	"context"
	"errors"

	"dubbo.apache.org/dubbo-go/v3/graceful_shutdown"

	"github.com/bluegreen-go/bluegreen/rpc/internal/workaround"
)

// captureShutdownConfig is an option of dubbo-go's graceful shutdown. It stores the settings that the other options
// have made.
func (in *Installed) captureShutdownConfig(o *graceful_shutdown.Options) {
	in.shutdownConfig = o.Shutdown
}

// stop ends dubbo-go's part of the process. The records in the registry have been removed before,
// and callers learn from this that the process stops. If the removal failed, stop notifies the
// connected callers directly. It does so only in this case: callers without the SDK then ignore the
// address for 30 s, and miss a new process that registers there.
func (in *Installed) stop(ctx context.Context) error {
	if in.shutdownConfig == nil {
		return graceful_shutdown.Shutdown(ctx)
	}
	s := workaround.Shutdown{Settings: in.shutdownConfig, RunningHandlers: &in.runningHandlers, Log: in.tracer.Client().Logger()}
	if err := in.checkDeregistered(ctx); err != nil {
		s.Log.Warn("bluegreen: failed to deregister; notifying connected callers of the shutdown directly", "error", err)
		s.NotifyCallers(ctx)
	}
	return s.Run(ctx)
}

// checkDeregistered returns an error if not all records have been removed from the registries.
func (in *Installed) checkDeregistered(ctx context.Context) error {
	var errs []error
	for _, n := range in.Naming() {
		errs = append(errs, n.Shutdown(ctx)) // Shutdown has already run; this call returns its result
	}
	return errors.Join(errs...)
}
