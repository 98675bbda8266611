package store

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/reporting"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// operation is one operation on one channel. Only one goroutine may use it.
type operation struct {
	store    *Store
	settings *settings // those of store
	doc      Doc       // the document that the operation has read or published last
	roster   *roster.Roster
	scope    reporting.Scope
	// reports and unreadable are the result of the last read of [operation.observeProcesses].
	reports    []sdk.Report
	unreadable error

	forcedWaits     []string                      // waits that ended by force
	unusedServices  []string                      // services that need no process in this operation
	registeredHosts sdk.PerColor[map[string]bool] // hosts on which the registry has shown an instance
	listedAddresses map[string][]string           // of the enabled instances in the last read of the registry, by service
	// awaitsMissingSince, if it is set, begins the time to reconnect in a course that ignores missing processes.
	awaitsMissingSince time.Time

	isRosterIncomplete bool     // only its first page was read, so that an abort can publish at once
	hasReports         bool     // the last read of the reports has succeeded
	warnings           []string // that [operation.enforce] has emitted
	documentCheckedAt  time.Time
	lastProgressAt     time.Time // when the last progress event was sent
}

// beginOperation reads the channel's document and its roster, and returns a new operation.
func beginOperation(ctx context.Context, s *Store, channel string) (*operation, error) {
	op, err := loadOperation(ctx, s, channel)
	if err == nil {
		op.recordRevision(ctx)
	}
	return op, err
}

// loadOperation begins an operation without a request for the index.
func loadOperation(ctx context.Context, s *Store, channel string) (*operation, error) {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return nil, err
	}
	if err := s.settings.checkExpectedRevision(doc); err != nil {
		return nil, err
	}
	doc.Channel = s.settings.withCourse(doc.Channel)
	shared := s.sharedRoster(channel)
	stored, err := s.state.rosterPages.Load(ctx, s.Documents(), doc.Channel)
	if err != nil && ctx.Err() == nil {
		s.settings.Warn(channel, message.OfError(err)) // an abort must continue without the stored roster, too
	}
	shared.WithLock(func(r *roster.Roster) { r.MergeStored(stored) })
	return &operation{store: s, settings: s.settings, doc: doc, roster: shared, scope: reporting.ScopeOf(doc.Channel), isRosterIncomplete: stored != nil && stored.Unkept > 0}, nil
}

// recordRevision adds the revision of the document to the index, if the index is behind.
func (op *operation) recordRevision(ctx context.Context) {
	var err error
	if op.doc.Index, err = op.store.Documents().RecordRevision(ctx, op.doc.Name, op.doc.Revision); err != nil && ctx.Err() == nil {
		op.Warn(message.OfError(err)) // an abort must continue without the index
	}
}

// reloadDocument continues the operation with the newest document, whoever has published it.
func (op *operation) reloadDocument(ctx context.Context) error {
	s := op.store.With()
	s.settings.ExpectedRevision = 0
	now, err := loadOperation(ctx, s, op.doc.Name)
	if err == nil && now.doc.Revision >= op.doc.Revision { // a member of the backend's cluster may lag behind
		op.doc, op.scope = now.doc, now.scope
	}
	return err
}

// RequiredProcesses returns the least number of processes that a colour of a service must have in this
// operation.
func (op *operation) RequiredProcesses(service string, color sdk.Color) int {
	if slices.Contains(op.unusedServices, service) || slices.Contains(op.settings.AddedOrRemovedServices, service) {
		return 0
	}
	return op.settings.RequiredProcesses(service, color)
}

// refuseOrWarn returns the text as an error, or emits it as a warning if the operator allows it.
func (op *operation) refuseOrWarn(allowed bool, rule transition.Rule, text message.Message) error {
	if !allowed {
		return transition.NewRuleError(rule, op.doc.Channel, message.Error(text, nil))
	}
	op.Warn(text)
	return nil
}

// withoutForce returns a copy of the operation whose waits fail at their limit. The caller must
// copy doc back if the copy publishes.
func (op *operation) withoutForce() *operation {
	unforced := *op
	unforced.store = op.store.With()
	unforced.settings = unforced.store.settings
	unforced.settings.Force = false
	return &unforced
}

// Warn emits a warning about the channel.
func (op *operation) Warn(text message.Message) { op.settings.Warn(op.doc.Name, text) }
