package store

import (
	"context"

	"github.com/bluegreen-go/bluegreen/control/internal/difference"
	"github.com/bluegreen-go/bluegreen/control/internal/reporting"
	"github.com/bluegreen-go/bluegreen/control/store/internal/inspect"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Status is the current state of a channel: its document, its processes and its certificates.
type Status = inspect.Status

// Process is one process of a channel.
type Process = inspect.Process

// Difference is one thing in which the new code differs from the old code.
type Difference = difference.Difference

// Status returns the state of a channel. A revoked certificate is not an error here. It is part
// of the result, and the first call that finds it emits a [Revoked] event.
func (s *Store) Status(ctx context.Context, channel string) (*Status, error) {
	return inspect.ReadStatus(ctx, s.storage, channel, func(scope reporting.Scope) ([]sdk.Report, error) { return s.storage.ReadScope(ctx, scope) })
}

// StatusWith returns the same as [Store.Status], but uses the results of [Store.Agents]. A caller
// that needs several channels can so read the reports once.
func (s *Store) StatusWith(ctx context.Context, channel string, reports []sdk.Report, unreadable error) (*Status, error) {
	return inspect.ReadStatus(ctx, s.storage, channel, func(reporting.Scope) ([]sdk.Report, error) { return reports, unreadable })
}

// Severity is the severity of a [Finding].
type Severity = inspect.Severity

// Severities of findings.
const (
	Problem = inspect.SeverityProblem // must be repaired
	Notice  = inspect.SeverityNotice  // for information; may disappear by itself
)

// Finding is a problem in the documents or processes.
type Finding = inspect.Finding

// LintDocument validates the text of a channel's document with the rules for a publish. It needs
// no backend.
func LintDocument(text string) []Finding {
	return inspect.LintDocument(text)
}

// Lint checks all documents and process reports. It finds documents that cannot be read,
// differences between the index and the documents, claims without a channel, services in two
// channels, processes that lag behind, and drained colours that have started work.
// It also finds documents that the backend has lost.
func (s *Store) Lint(ctx context.Context) ([]Finding, error) {
	return inspect.Lint(ctx, s.storage)
}
