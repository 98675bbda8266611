package rpc

import (
	"context"
	"errors"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/global"
	"dubbo.apache.org/dubbo-go/v3/graceful_shutdown"
	"dubbo.apache.org/dubbo-go/v3/metrics/probe"

	"github.com/bluegreen-go/bluegreen/internal/process/stopphase"
	"github.com/bluegreen-go/bluegreen/rpc/internal/workaround"
)

// captureShutdownConfig is an option of dubbo-go's graceful shutdown. It stores the settings that the other options
// have made.
func (in *Installed) captureShutdownConfig(o *graceful_shutdown.Options) {
	in.shutdownConfig = o.Shutdown
}

// adoptShutdownSettings takes over the shutdown settings of a service or a reference. dubbo-go itself ignores
// them, because it accepts only the first settings of a process, and those are the SDK's. For each setting, the
// first value other than the default stays.
func (in *Installed) adoptShutdownSettings(url *common.URL) {
	attribute, _ := url.GetAttribute(constant.ShutdownConfigPrefix)
	configured, _ := attribute.(*global.ShutdownConfig)
	in.mu.Lock()
	defer in.mu.Unlock()
	if configured == nil || in.shutdownConfig == nil || in.isStopping.Load() {
		return
	}
	wanted := shutdownSettings(configured)
	defaults := shutdownSettings(global.DefaultShutdownConfig())
	for i, setting := range shutdownSettings(in.shutdownConfig) {
		isConfigured := *wanted[i] != "" && *wanted[i] != *defaults[i]
		if isConfigured && *setting == *defaults[i] {
			*setting = *wanted[i]
		}
	}
}

// shutdownSettings returns the addresses of all settings except the one for dubbo-go's signal handler.
func shutdownSettings(c *global.ShutdownConfig) []*string {
	return []*string{
		&c.Timeout, &c.StepTimeout, &c.NotifyTimeout, &c.ConsumerUpdateWaitTime,
		&c.OfflineRequestWindowTimeout, &c.RejectRequestHandler, &c.ClosingInvokerExpireTime,
	}
}

// warnOfShortStopLimit logs a warning if the stop limit would shorten the waits in dubbo-go's settings.
func (in *Installed) warnOfShortStopLimit() {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.stopLimit == 0 || in.shutdownConfig == nil || in.isStopping.Load() {
		return
	}
	waits := workaround.ServingTime(in.shutdownConfig)
	if needed := waits + workaround.ClosingReserve + stopphase.TimeAfterServers; needed > in.stopLimit {
		in.tracer.Client().Logger().Warn("bluegreen: the stop limit shortens dubbo-go's consumer-update-wait-time and step-timeout; raise BLUE_GREEN_STOP_LIMIT",
			"waits", waits, "limit", in.stopLimit, "needed", needed)
	}
}

// failProbes makes dubbo-go's readiness probe and health checks fail, while the process still serves.
func (in *Installed) failProbes(context.Context) error {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.isStopping.Store(true)
	probe.SetReady(false)
	return nil
}

// stop ends dubbo-go's part of the process. The records in the registry have been removed before,
// and callers learn from this that the process stops. If the removal failed, stop notifies the
// connected callers directly. It does so only in this case: callers without the SDK then ignore the
// address for 30 s, and miss a new process that registers there.
//
// In a test, stop only waits for starting servers and running calls. dubbo-go can shut down only once, and starts no server after that.
func (in *Installed) stop(ctx context.Context) error {
	if in.isInTest {
		defer in.endTest()
		awaitStartingServers(ctx)
		return (&workaround.Shutdown{RunningHandlers: &in.runningHandlers}).AwaitHandlers(ctx)
	}
	if in.shutdownConfig == nil {
		return graceful_shutdown.Shutdown(ctx)
	}
	s := workaround.Shutdown{Settings: in.shutdownConfig, RunningHandlers: &in.runningHandlers, BeforeDubbo: in.metadataWriter.GiveUp, Log: in.tracer.Client().Logger()}
	work := in.tracer.Client().Process().Background
	s.HasBackgroundWork = func() bool { return !work.IsIdle() }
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
