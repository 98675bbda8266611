// Package operation runs one operation on a channel: it reads the process reports,
// waits for conditions, and publishes only over the document that it has checked.
package operation

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/message"
	"github.com/bluegreen-go/bluegreen/control/internal/reporting"
	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/control/store/internal/model"
	"github.com/bluegreen-go/bluegreen/control/store/internal/settings"
	"github.com/bluegreen-go/bluegreen/control/store/internal/storage"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Operation is one operation on one channel. Only one goroutine may use it.
type Operation struct {
	Storage  *storage.Client
	Settings *settings.Settings // those of Storage
	Doc      model.Doc          // the document that the operation has read or published last
	Roster   *roster.Roster
	Scope    reporting.Scope
	// Reports and Unreadable are the result of the last read of [Operation.ObserveProcesses].
	Reports    []sdk.Report
	Unreadable error

	ForcedWaits     []string                      // waits that ended by force
	UnusedServices  []string                      // services that need no process in this operation
	RegisteredHosts sdk.PerColor[map[string]bool] // hosts on which the registry has shown an instance
	ListedAddresses map[string][]string           // of the enabled instances in the last read of the registry, by service
	// AwaitsMissingSince, if it is set, begins the time to reconnect in a course that ignores missing processes.
	AwaitsMissingSince time.Time

	isRosterIncomplete bool     // only its first page was read, so that an abort can publish at once
	hasReports         bool     // the last read of the reports has succeeded
	warnings           []string // that [Operation.Enforce] has emitted
	documentCheckedAt  time.Time
	lastProgressAt     time.Time // when the last progress event was sent
}

// Begin reads the channel's document and its roster, and returns a new operation.
func Begin(ctx context.Context, s *storage.Client, channel string) (*Operation, error) {
	op, err := Load(ctx, s, channel)
	if err == nil {
		op.RecordRevision(ctx)
	}
	return op, err
}

// Load begins an operation without a request for the index.
func Load(ctx context.Context, s *storage.Client, channel string) (*Operation, error) {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return nil, err
	}
	if err := s.Settings.CheckExpectedRevision(doc); err != nil {
		return nil, err
	}
	doc.Channel = s.Settings.WithCourse(doc.Channel)
	shared := s.SharedRoster(channel)
	stored, err := roster.Load(ctx, s.Documents(), doc.Channel)
	if err != nil && ctx.Err() == nil {
		s.Settings.Warn(channel, message.OfError(err)) // an abort must continue without the stored roster, too
	}
	shared.WithLock(func(r *roster.Roster) { r.MergeStored(stored) })
	return &Operation{Storage: s, Settings: s.Settings, Doc: doc, Roster: shared, Scope: reporting.ScopeOf(doc.Channel), isRosterIncomplete: stored != nil && stored.Unkept > 0}, nil
}

// RecordRevision adds the revision of the document to the index, if the index is behind.
func (op *Operation) RecordRevision(ctx context.Context) {
	var err error
	if op.Doc.Index, err = op.Storage.Documents().RecordRevision(ctx, op.Doc.Name, op.Doc.Revision); err != nil && ctx.Err() == nil {
		op.Warn(message.OfError(err)) // an abort must continue without the index
	}
}

// ReloadDocument continues the operation with the newest document, whoever has published it.
func (op *Operation) ReloadDocument(ctx context.Context) error {
	s := op.Storage.Clone()
	s.Settings.ExpectedRevision = 0
	now, err := Load(ctx, s, op.Doc.Name)
	if err == nil && now.Doc.Revision >= op.Doc.Revision { // a member of the backend's cluster may lag behind
		op.Doc, op.Scope = now.Doc, now.Scope
	}
	return err
}

// RequiredProcesses returns the least number of processes that a colour of a service must have in this
// operation.
func (op *Operation) RequiredProcesses(service string, color sdk.Color) int {
	if slices.Contains(op.UnusedServices, service) || slices.Contains(op.Settings.AddedOrRemovedServices, service) {
		return 0
	}
	return op.Settings.RequiredProcesses(service, color)
}

// RefuseOrWarn returns the text as an error, or emits it as a warning if the operator allows it.
func (op *Operation) RefuseOrWarn(allowed bool, rule model.Rule, text message.Message) error {
	if !allowed {
		return model.NewRuleError(rule, op.Doc.Channel, message.Error(text, nil))
	}
	op.Warn(text)
	return nil
}

// WithoutForce returns a copy of the operation whose waits fail at their limit. The caller must
// copy Doc back if the copy publishes.
func (op *Operation) WithoutForce() *Operation {
	unforced := *op
	unforced.Storage = op.Storage.Clone()
	unforced.Settings = unforced.Storage.Settings
	unforced.Settings.Force = false
	return &unforced
}

// Warn emits a warning about the channel.
func (op *Operation) Warn(text message.Message) { op.Settings.Warn(op.Doc.Name, text) }
