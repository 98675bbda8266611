// Defect: by application, a provider of dubbo-go v3.3.2 writes the mapping of its interfaces to Nacos, and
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
	ctx           context.Context // ends after the servers have stopped, because an error would stop them early
	admission     *readiness.Admission
	isStopping    atomic.Bool
	pendingWrites atomic.Int32
}

// RetryMetadataWrites puts a MetadataWriter in front of the metadata reports for Nacos that dubbo-go creates
// from now on.
func RetryMetadataWrites(client *sdk.Client) *MetadataWriter {
	ctx, cancel := context.WithCancel(context.Background())
	w := &MetadataWriter{log: client.Logger(), ctx: ctx, admission: readiness.Of(client).NewAdmission()}
	client.OnShutdown(stopphase.Deregister, "new metadata writes", func(context.Context) error {
		w.isStopping.Store(true)
		return nil
	})
	client.OnShutdown(sdk.StopClients, "pending metadata writes", func(context.Context) error {
		cancel()
		return nil
	})
	if inner := extension.GetMetadataReportFactory(constant.NacosKey); inner != nil {
		extension.SetMetadataReportFactory(constant.NacosKey, func() report.MetadataReportFactory { return retryingReportFactory{inner, w} })
	}
	return w
}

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

// loginFailure matches the errors for a request without a valid token. nacos-sdk-go drops the reason of a failed read.
var loginFailure = regexp.MustCompile(`(?i)user not found|token (invalid|expired)|read config from both server and cache fail`)

func isLoginFailure(err error) bool {
	return err != nil && !isUnavailable(err) && loginFailure.MatchString(err.Error())
}

// attempt writes once. A starting process is not ready while Nacos rejects its login.
func (w *MetadataWriter) attempt(write func() error) error {
	w.admission.Begin()
	err := write()
	switch {
	case err == nil:
		w.admission.Accept()
	case isLoginFailure(err):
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
		if isUnavailable(err) {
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
		if !isLogged && isLoginFailure(err) && time.Since(availableSince) >= refusal.LoginGracePeriod {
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
	return retryingReport{inner, f.writer}
}

type retryingReport struct {
	report.MetadataReport
	writer *MetadataWriter
}

// PublishAppMetadata implements report.MetadataReport. It writes a copy, because a stop removes the services from
// the original while the write waits. All providers with this revision share the document in Nacos.
func (r retryingReport) PublishAppMetadata(application, revision string, metadata *info.MetadataInfo) error {
	snapshot := metadata.Snapshot()
	snapshot.LastUpdatedTime = metadata.LastUpdatedTime // Snapshot omits it, and dubbo-go deletes old revisions by it
	return r.writer.retry(func() error { return r.MetadataReport.PublishAppMetadata(application, revision, &snapshot) })
}

// RegisterServiceAppMapping implements report.MetadataReport.
func (r retryingReport) RegisterServiceAppMapping(iface, group, application string) error {
	return r.writer.retry(func() error { return r.MetadataReport.RegisterServiceAppMapping(iface, group, application) })
}
