// Defect: dubbo-go v3.3.3 stores in Nacos which applications provide an interface, in one document
// per interface. Two applications that write the first version of a document at the same time do
// not see each other. Either Nacos refuses one write and that provider does not start, or the later
// write replaces the earlier one and callers never find that application.
//
// Workaround: a refused write is repeated, and a written mapping is checked twice and added again
// if it is gone. TestProviderStartsDespiteMappingWriteConflict and
// TestOverwrittenMappingIsRestored of package rpc show both.
//
// Obsolete when: dubbo-go's metadata report for Nacos also protects the first write of a document,
// and retries it.

package workaround

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/metadata/mapping"

	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Limits for the retries of a refused write.
const (
	mappingRetryTimeout    = 5 * time.Second       // from the first refusal of a write to its last retry
	firstMappingRetryDelay = 50 * time.Millisecond // before the first retry; doubled for each further one
)

// mappingVerifyDelays lists the pauses before the checks of a mapping. The first check is early. The
// second one runs after the slowest request of another application has ended.
var mappingVerifyDelays = []time.Duration{2 * time.Second, 30 * time.Second}

// retryingMapping retries a write of the mapping that Nacos has refused, and repeats a write that
// another application has overwritten.
type retryingMapping struct {
	mapping.ServiceNameMapping
	client *sdk.Client
	ctx    context.Context // ends when the process shuts down

	refusal *atomic.Pointer[error] // of the last write; nil after a success
}

// NewMapping returns inner with safe writes. It stops checking them when the client shuts down. A starting process
// is not ready while its write is refused, because dubbo-go alone would have ended it.
func NewMapping(inner mapping.ServiceNameMapping, client *sdk.Client) mapping.ServiceNameMapping {
	ctx, cancel := context.WithCancel(context.Background())
	client.OnShutdown(sdk.StopRPC, "mapping", func(context.Context) error {
		cancel()
		return nil
	})
	m := retryingMapping{inner, client, ctx, new(atomic.Pointer[error])}
	client.Process().Readiness.AddForStart(func() error {
		if err := m.refusal.Load(); err != nil {
			return fmt.Errorf("the mapping of an interface to this application is not published: %w", *err)
		}
		return nil
	})
	return m
}

// Map stores that the application of the URL provides its interface.
func (m retryingMapping) Map(url *common.URL) error {
	var firstRefusal time.Time
	for delays := (backoff.Policy{First: firstMappingRetryDelay, Max: mappingRetryTimeout}).Start(); ; {
		err := m.ServiceNameMapping.Map(url)
		if err == nil {
			m.refusal.Store(nil)
			go m.verify(url.Clone())
			return nil
		}
		m.refusal.Store(&err)
		if firstRefusal.IsZero() { // the first write may have waited long for Nacos, together with its rival
			firstRefusal = time.Now()
		}
		if time.Since(firstRefusal) > mappingRetryTimeout || isLoginFailure(err) { // MetadataWriter has repeated the login
			return err
		}
		m.client.Logger().Warn("bluegreen: failed to publish the interface-to-application mapping; retrying", "interface", url.GetParam(constant.InterfaceKey, ""), "error", err)
		pause.For(m.ctx, delays.Next())
	}
}

// verify adds the application again if the document no longer contains it. It uses dubbo-go's Map,
// which reads the document and writes only if the application is missing.
func (m retryingMapping) verify(url *common.URL) {
	for _, wait := range mappingVerifyDelays {
		if !pause.For(m.ctx, wait+sdk.RandomDelay(wait/2)) {
			return
		}
		if err := m.ServiceNameMapping.Map(url); err != nil {
			m.client.Logger().Warn("bluegreen: failed to verify the interface-to-application mapping", "interface", url.GetParam(constant.InterfaceKey, ""), "error", err)
		}
	}
}
