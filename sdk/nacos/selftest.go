package nacos

import (
	"context"
	"crypto/rand"
	"fmt"
)

// SelfTestDataID is the document that [Nacos.SelfTest] uses.
const SelfTestDataID = "bluegreen.selftest"

const selfTestContent = "# Compare-and-set is tried out on this document; it may be deleted.\n"

// selfTestState records whether the server has passed the test.
type selfTestState struct {
	lock   chan struct{} // held during the test
	passed chan struct{} // closed after the server has passed
}

func newSelfTestState() selfTestState {
	return selfTestState{lock: make(chan struct{}, 1), passed: make(chan struct{})}
}

// SelfTest verifies that the server supports compare-and-set. It publishes to [SelfTestDataID]: a
// correct comparison must succeed, and a wrong one must fail. It returns [ErrNoCAS] if the server
// ignores the comparison. After a success, further calls return immediately.
func (n *Nacos) SelfTest(ctx context.Context) error {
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

func (n *Nacos) selfTest(ctx context.Context) error {
	content, err := n.Load(ctx, SelfTestDataID)
	if err != nil {
		return err
	}
	if content == "" {
		if err := n.put(ctx, SelfTestDataID, selfTestContent, ""); err != nil && !isConflict(err) {
			return err
		}
		content, err = n.pollDocument(ctx, SelfTestDataID, func(now string) bool { return now != "" })
		if err != nil {
			return err
		}
	}
	if err := n.put(ctx, SelfTestDataID, content, checksumOf(content)); err != nil {
		return fmt.Errorf("a valid compare-and-set has failed: %w", err)
	}
	err = n.put(ctx, SelfTestDataID, selfTestContent+"# "+rand.Text()+"\n", checksumOf(rand.Text()))
	switch {
	case err == nil:
		return ErrNoCAS
	case isConflict(err):
		return nil
	case !isClusterFailure(err):
		return fmt.Errorf("cannot tell whether the server refuses an outdated compare-and-set: %w", err)
	}
	// A cluster applies all writes in one order. If the correct comparison succeeds again, the
	// wrong one has changed nothing.
	again := n.put(ctx, SelfTestDataID, content, checksumOf(content))
	switch {
	case again == nil:
		return nil
	case isConflict(again) || isClusterFailure(again):
		return ErrNoCAS
	}
	return fmt.Errorf("cannot tell whether the server refuses an outdated compare-and-set: %w: %w", err, again)
}
