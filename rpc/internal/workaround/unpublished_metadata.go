// Defect: by application, a provider of dubbo-go v3.3.3 writes the mapping of its interfaces to Nacos, and
// with remote metadata also these. If a write fails, the server stops. So a provider that restarts during
// an outage of Nacos ends at once, although its callers still know its address.
//
// Workaround: a write waits until Nacos is back. The server already listens by then. dubbo-go registers the
// instance after these writes.
//
// Obsolete when: serviceDiscoveryRegistry repeats its writes in the background.

package workaround

import (
	"context"
	"fmt"
	"log/slog"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/metadata/info"
	"dubbo.apache.org/dubbo-go/v3/metadata/report"

	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/process/readiness"
	"github.com/bluegreen-go/bluegreen/internal/process/stopphase"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// MetadataWriter repeats the writes of dubbo-go's metadata reports while Nacos is unavailable.
type MetadataWriter struct {
	log           *slog.Logger
	ctx           context.Context // ends with GiveUp, and not before: an error would stop the servers early
	cancel        context.CancelFunc
	isInOutage    func() bool
	admission     *readiness.Admission
	isStopping    atomic.Bool
	pendingWrites atomic.Int32
}

// RetryMetadataWrites puts a MetadataWriter in front of the metadata reports for Nacos that dubbo-go creates
// from now on. isInOutage reports whether the process has no connection to a registry.
func RetryMetadataWrites(client *sdk.Client, isInOutage func() bool) *MetadataWriter {
	ctx, cancel := context.WithCancel(context.Background())
	w := &MetadataWriter{log: client.Logger(), ctx: ctx, cancel: cancel, isInOutage: isInOutage, admission: client.Process().Readiness.NewAdmission()}
	client.OnShutdown(stopphase.Deregister, "new metadata writes", func(context.Context) error {
		w.isStopping.Store(true)
		return nil
	})
	client.OnShutdown(sdk.StopClients, "pending metadata writes", func(context.Context) error {
		w.GiveUp()
		return nil
	})
	if inner := extension.GetMetadataReportFactory(constant.NacosKey); inner != nil {
		extension.SetMetadataReportFactory(constant.NacosKey, func() report.MetadataReportFactory { return retryingReportFactory{inner, w} })
	}
	return w
}

// GiveUp ends the pending writes. Call it when the servers have finished their calls, because dubbo-go's shutdown waits
// for these writes.
func (w *MetadataWriter) GiveUp() { w.cancel() }

// IsWriting reports whether a write is pending. It delays the registration.
func (w *MetadataWriter) IsWriting() bool { return w.pendingWrites.Load() > 0 }

// connectionFailure matches the errors of nacos-sdk-go for a request without an answer. dubbo-go passes on only
// their text.
var connectionFailure = regexp.MustCompile(`client not connected|Connection is unregistered|code = (Unavailable|DeadlineExceeded|Canceled)`)

func isUnavailable(err error) bool {
	if err == nil {
		return false
	}
	isTemporary := refusal.ClassOf(refusal.FromAnswer(0, err.Error())) == refusal.Temporary
	return isTemporary || connectionFailure.MatchString(err.Error())
}

// failedRead is the error of nacos-sdk-go for each read without a copy in its cache. It drops the reason.
const failedRead = "read config from both server and cache fail"

// loginFailure matches the errors for a request without a valid token.
var loginFailure = regexp.MustCompile(`(?i)user not found|token (invalid|expired)|` + failedRead)

func isLoginFailure(err error) bool {
	return err != nil && !isUnavailable(err) && loginFailure.MatchString(err.Error())
}

// isOutage is like isUnavailable, but also explains a failed read.
func (w *MetadataWriter) isOutage(err error) bool {
	return isUnavailable(err) || err != nil && strings.Contains(err.Error(), failedRead) && w.isInOutage()
}

// attempt writes once. A starting process is not ready while Nacos rejects its login.
func (w *MetadataWriter) attempt(write func() error) error {
	w.admission.Begin()
	err := write()
	switch {
	case err == nil:
		w.admission.Accept()
	case isLoginFailure(err) && !w.isOutage(err):
		w.admission.Refuse(fmt.Errorf("the metadata of dubbo-go are not published; check the user and the password of Nacos: %w", err))
	default:
		w.admission.Postpone()
	}
	return err
}

// retry repeats a write while Nacos is unavailable, and while it rejects the login. The latter has a time limit,
// unless the process already serves. A write that is part of the stop has one attempt.
func (w *MetadataWriter) retry(write func() error) error {
	w.pendingWrites.Add(1)
	defer w.pendingWrites.Add(-1)
	isPartOfStop := w.isStopping.Load()
	availableSince := time.Now()
	isRepeatable := func(err error) bool {
		if w.isOutage(err) {
			availableSince = time.Now()
			return true
		}
		return isLoginFailure(err) && (time.Since(availableSince) < refusal.LoginGracePeriod || w.admission.HasServed())
	}
	err := w.attempt(write)
	if isPartOfStop || !isRepeatable(err) {
		return err
	}
	w.log.Warn("bluegreen: failed to publish the metadata of dubbo-go; the process registers when Nacos is available", "error", err)
	isLogged := false
	for delays := refusal.Backoff.Start(); isRepeatable(err) && pause.For(w.ctx, delays.Next()); {
		err = w.attempt(write)
		if !isLogged && isLoginFailure(err) && !w.isOutage(err) && time.Since(availableSince) >= refusal.LoginGracePeriod {
			isLogged = true
			w.log.Error("bluegreen: Nacos keeps refusing the metadata of dubbo-go; check the user and the password", "error", err)
		}
	}
	return err
}

type retryingReportFactory struct {
	inner  report.MetadataReportFactory
	writer *MetadataWriter
}

// CreateMetadataReport implements report.MetadataReportFactory.
func (f retryingReportFactory) CreateMetadataReport(url *common.URL) report.MetadataReport {
	inner := f.inner.CreateMetadataReport(url)
	if inner == nil {
		return nil
	}
	return withDefinitionsOf(inner, retryingReport{inner, f.writer})
}

// withDefinitionsOf lets the wrapper of a report publish service definitions if the report does. dubbo-go asks the
// outermost report for that ability, and repeats these writes itself.
func withDefinitionsOf(inner, wrapper report.MetadataReport) report.MetadataReport {
	publisher, ok := inner.(report.ServiceDefinitionPublisher)
	if !ok {
		return wrapper
	}
	return struct {
		report.MetadataReport
		report.ServiceDefinitionPublisher
	}{wrapper, publisher}
}

type retryingReport struct {
	report.MetadataReport
	writer *MetadataWriter
}

// PublishAppMetadata implements report.MetadataReport.
func (r retryingReport) PublishAppMetadata(application, revision string, metadata *info.MetadataInfo) error {
	return r.writer.retry(func() error { return r.MetadataReport.PublishAppMetadata(application, revision, metadata) })
}

// RegisterServiceAppMapping implements report.MetadataReport.
func (r retryingReport) RegisterServiceAppMapping(iface, group, application string) error {
	return r.writer.retry(func() error { return r.MetadataReport.RegisterServiceAppMapping(iface, group, application) })
}
