package nacos

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
)

const selfTestContent = "# Compare-and-set is tried out on this document; it may be deleted.\n"

const (
	selfTestTimeout       = 3 * time.Second // longest delay of a publish by the test
	selfTestRetryInterval = time.Minute     // after a test without a result
)

// selfTestState records whether the server has passed the test.
type selfTestState struct {
	lock   chan struct{} // held during the test
	passed chan struct{} // closed after the server has passed

	undecidedAt atomic.Pointer[time.Time] // of the last test before a publish that had no result
}

func newSelfTestState() selfTestState {
	return selfTestState{lock: make(chan struct{}, 1), passed: make(chan struct{})}
}

// SelfTest verifies that the server supports compare-and-set. It publishes to [catalog.SelfTest]: a
// correct comparison must succeed, and a wrong one must fail. It returns [ErrNoCAS] if the server
// ignores the comparison. After a success, further calls return immediately.
func (n *Nacos) SelfTest(ctx context.Context) error {
	if n.parent != nil {
		return n.selfTestInParent(ctx)
	}
	select {
	case <-n.selfTestResult.passed:
		return nil
	case n.selfTestResult.lock <- struct{}{}:
		defer func() { <-n.selfTestResult.lock }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	select {
	case <-n.selfTestResult.passed: // another goroutine has finished the test
		return nil
	default:
	}
	if err := n.selfTest(ctx); err != nil {
		return fmt.Errorf("self-test: %w", err)
	}
	close(n.selfTestResult.passed)
	return nil
}

// checkBeforePublish runs the self-test for [Nacos.Publish]. If the server ignores the comparison,
// it compares the document itself.
func (n *Nacos) checkBeforePublish(ctx context.Context, dataID, old string) error {
	if at := n.selfTestResult.undecidedAt.Load(); at != nil && old != "" && time.Since(*at) < selfTestRetryInterval {
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, selfTestTimeout)
	defer cancel()
	err := n.SelfTest(limited)
	switch {
	case err == nil, ctx.Err() != nil, errors.Is(err, ErrClosed):
		return err
	case !errors.Is(err, ErrNoCAS):
		n.selfTestResult.undecidedAt.Store(new(time.Now()))
		return nil
	case old == "":
		return err
	}
	n.cfg.Logger.Warn("bluegreen: Nacos ignores compare-and-set, so a change at the same time can be lost; upgrade to Nacos 2.3.2 or later, or use MySQL", "document", dataID)
	now, err := n.pollDocument(ctx, dataID, func(now string) bool { return now == old })
	if err == nil && now != old {
		return textPublishFailed.NewError(dataID, ErrConflict)
	}
	return err
}

// selfTest sends the same content in all requests. So tests at the same time do not disturb each other,
// and it does no harm if the server serves a content that it has refused; see [embeddedCluster].
func (n *Nacos) selfTest(ctx context.Context) error {
	put := func(sum string) error { return n.put(ctx, catalog.SelfTest, selfTestContent, sum) }
	if _, err := n.Load(ctx, catalog.SelfTest); err != nil { // its error explains a wrong address or login
		return err
	}
	n.detectEmbeddedCluster(ctx, detectionTimeout)
	valid := checksumOf(selfTestContent)
	err := put(valid) // creates a missing document
	if err != nil && isRejectedComparison(err) {
		if err = put(""); err == nil {
			err = put(valid)
		}
	}
	if err != nil {
		return textCASRefused.NewError(explainFailedWrite(err))
	}
	switch err := put(checksumOf("another content")); {
	case err == nil:
		return ErrNoCAS
	case !isRejectedComparison(err):
		return textCASUnknown.NewError(err)
	}
	return nil
}

func isRejectedComparison(err error) bool { return isConflict(err) || isClusterFailure(err) }
