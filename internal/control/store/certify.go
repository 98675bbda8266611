package store

import (
	"context"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/control/store/certificate"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Certify waits for the quiet time of a colour that is out, certifies the colour and stores the
// certificate in the backend.
func (s *Store) Certify(ctx context.Context, channel string, color sdk.Color) (*Certificate, error) {
	op, err := beginOperation(ctx, s, channel)
	if err != nil {
		return nil, err
	}
	if err := transition.CheckActive(op.doc.Channel, color); err != nil {
		return nil, err
	}
	return newDrain(op, color).certify(ctx)
}

// certify does the last step of a close. It waits until all processes have converged with the
// colour out, and until no work has started on the colour for the quiet time. A new round of
// reports must confirm this.
func (d *drain) certify(ctx context.Context) (*Certificate, error) {
	op, color := d.op, d.color
	if op.doc.Stage.Of(color) != sdk.Out {
		return nil, textNotDeployable.NewError(op.doc.Name, message.Color(color), op.doc.Stage.Of(color), ErrNotDrained)
	}
	if op.doc.IsWithdrawn(color) {
		return d.FinishWithdrawal(ctx)
	}
	out, elapsed := op.doc.Revision, op.store.Documents().StartStopwatch()
	own := fleet.MatchColor(op.doc.Channel, color)
	if err := op.awaitConverged(ctx); err != nil {
		return nil, err
	}
	d.uncoveredWork = findUncoveredWork(ctx, op, color) // before the last round of reports, because brokers may be slow
	if drained, err := d.canSkipQuietTime(ctx, out); err != nil {
		return nil, err
	} else if drained {
		return d.issueCertificate(ctx, out, time.Since(d.checksEndedAt))
	}
	for {
		var before map[string]certificate.StartCounts
		op.roster.WithLock(func(r *roster.Roster) { before = certificate.CollectStartCounts(r.Roster, op.doc.Name, color, own) })
		blockers, err := awaitQuietTime(ctx, op, color, out, before)
		if err != nil {
			return nil, err
		}
		if len(blockers) == 0 {
			return d.issueCertificate(ctx, out, op.settings.QuietTime)
		}
		op.settings.emit(Restarted{Channel: op.doc.Name, What: waitQuietTime.New(message.Color(color)), Why: blockers})
		if elapsed() < op.settings.Timeout {
			continue
		}
		if op.settings.Force {
			op.forcedWaits = append(op.forcedWaits, "quiet time: "+fleet.Summarize(blockers))
			return d.issueCertificate(ctx, out, op.settings.QuietTime)
		}
		return nil, &WaitError{Channel: op.doc.Name, What: waitQuiet.New(message.Color(color)), Revision: op.doc.Revision, After: elapsed(), Holds: blockers}
	}
}

// awaitQuietTime waits for the quiet time. It returns the processes that have started work of the
// colour in this time, or else the blockers after a new round of reports.
func awaitQuietTime(ctx context.Context, op *operation, color sdk.Color, out int64, before map[string]certificate.StartCounts) ([]fleet.Blocker, error) {
	own := fleet.MatchColor(op.doc.Channel, color)
	findStarted := func(r *roster.Roster) []fleet.Blocker {
		return fleet.SortBlockers(certificate.NewWorkBlockers(r.Roster, op.doc.Name, color, before, own))
	}
	purpose := msgQuietTime.New(message.Color(color))
	op.announceDelay(purpose, op.settings.QuietTime)
	for began, until := time.Now(), time.Now().Add(op.settings.QuietTime); time.Now().Before(until); {
		op.emitProgress(purpose, time.Since(began), op.settings.QuietTime, nil)
		if !pause.For(ctx, min(op.settings.PollInterval, time.Until(until))) {
			return nil, context.Cause(ctx)
		}
		var blockers []fleet.Blocker
		_, _ = op.observeProcesses(ctx, func(r *roster.Roster) []fleet.Blocker { blockers = findStarted(r); return nil })
		if len(blockers) > 0 {
			return blockers, nil
		}
	}
	return probeForBlockers(ctx, op, color, out, before)
}

// probeForBlockers asks for a new round of reports and returns the blockers of the certificate.
func probeForBlockers(ctx context.Context, op *operation, color sdk.Color, out int64, before map[string]certificate.StartCounts) ([]fleet.Blocker, error) {
	if err := op.requestNewReports(ctx, noteProbeQuiet.New(message.Color(color))); err != nil {
		return nil, err
	}
	if err := op.ReadRegistry(ctx); err != nil {
		return nil, err
	}
	var blockers []fleet.Blocker
	op.roster.WithLock(func(r *roster.Roster) {
		blockers = fleet.SortBlockers(certificate.Check(r.Roster, toFleetDocument(op.doc), color, out, before, op.RequiredProcesses))
	})
	return blockers, nil
}

// canSkipQuietTime reports whether the colour is drained without a quiet time. All of these must be
// true: the drain checks have shown that no work was in flight, no work has started since then,
// all callers report, and all processes see that the colour is out.
func (d *drain) canSkipQuietTime(ctx context.Context, out int64) (bool, error) {
	op, color := d.op, d.color
	if op.settings.IsQuietTimeSet || d.countsAtSecondCheck == nil || len(op.forcedWaits) > 0 || !areAllCallersReporting(op) {
		return false, nil
	}
	blockers, err := probeForBlockers(ctx, op, color, out, d.countsAtSecondCheck)
	return err == nil && len(blockers) == 0 && areAllCallersReporting(op), err
}

// areAllCallersReporting reports whether all callers of the channel's services seem to send reports. It
// returns false if a process is missing or was declared dead, or if a service has got requests
// from callers that may not report since all processes knew the release.
func areAllCallersReporting(op *operation) (all bool) {
	op.roster.WithLock(func(r *roster.Roster) {
		present, missing := r.PresentAndMissing()
		all = r.StartRevision > 0 && len(missing)+len(r.Deaths())+len(op.settings.DeadBootIDs) == 0
		for _, m := range present {
			c, _ := m.Report.Of(op.doc.Name)
			if id := m.Report.Identity; op.doc.Has(id.Service) {
				all = all && id.Version != sdk.Guarded && c.Undecided > 0 && c.Undecided <= r.StartRevision
			}
		}
	})
	return all
}

// issueCertificate creates and stores the certificate. From then on the processes of the colour may
// be restarted; they do not count as missing.
func (d *drain) issueCertificate(ctx context.Context, out int64, quiet time.Duration) (*Certificate, error) {
	op, color := d.op, d.color
	c := &Certificate{
		Channel: op.doc.Name, Color: color, Out: out, Revision: op.doc.Revision, Hash: op.doc.Hash,
		At: time.Now().UTC().Truncate(time.Millisecond), By: op.settings.Author, Quiet: quiet.Round(100 * time.Millisecond).String(), Forced: op.forcedWaits,
		Drained: len(op.forcedWaits) == 0, Uncovered: d.uncoveredWork.descriptions, Consuming: d.uncoveredWork.consumerGroups,
	}
	own := fleet.MatchColor(op.doc.Channel, color)
	op.roster.WithLock(func(r *roster.Roster) {
		present, _ := r.PresentAndMissing()
		for _, m := range present {
			c.Roster = append(c.Roster, newEvidence(m, op.doc.Name, color, own(m.Report.Identity)))
		}
		for _, m := range r.Processes() {
			if m.Role == fleet.RoleInstance && own(m.Report.Identity) {
				c.Roster = append(c.Roster, newEvidence(m, op.doc.Name, color, true))
			}
		}
		c.Dead = r.Deaths()
		if c.Drained {
			r.AllowToDisappear(own)
		}
	})
	c.MixedGroups = mixedGroups(op)
	d.recordAbandonedWork(c)
	d.warnOfCutWork()
	if err := setProcessCounts(ctx, op, c); err != nil {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		op.Warn(textCountUnread.New(message.Color(color), err))
	}
	if err := saveCertificate(ctx, op.store, c); err != nil {
		return nil, err
	}
	op.trySaveRoster(ctx, true) // so that other controllers do not miss these processes either
	op.settings.emit(Certified{Certificate: c})
	return c, nil
}

// setProcessCounts sets Processes. If the colour has been out since its last certificate, a failed
// deployment may have lost processes. The larger number of the two certificates then counts.
func setProcessCounts(ctx context.Context, op *operation, c *Certificate) error {
	c.Processes = countCertifiedProcesses(c)
	last, err := lastCertificate(ctx, op.store, c.Channel, c.Color)
	if err != nil || last == nil {
		return err
	}
	if in, err := wasColorReopened(ctx, op.store, op.doc, last); err != nil || in {
		return err
	}
	for _, service := range op.doc.Services {
		if n := ProcessCount(last, service); n > c.Processes[service] {
			c.Processes[service] = n
		}
	}
	return nil
}

// newEvidence returns the evidence in the report of a member. own is true for a process of the certified colour.
func newEvidence(m *fleet.Member, channel string, color sdk.Color, own bool) Evidence {
	rep := &m.Report
	ch, _ := rep.Of(channel)
	id := rep.Identity
	var work []Work
	for _, w := range ch.Work {
		if own {
			work = append(work, Work(w))
		}
	}
	return Evidence{
		Service: id.Service, Color: id.Color, Host: id.Host, PID: id.PID, Boot: id.Boot, Version: id.Version,
		Seq: rep.Seq, At: rep.At, Converged: ch.Converged, InFlight: ch.InFlight.Of(color), Starts: ch.Starts.Of(color), Own: own, Parts: rep.Caps, Work: work,
		IsExternal: m.Role == fleet.RoleInstance,
	}
}

// mixedGroups returns the value for [Certificate.MixedGroups].
func mixedGroups(op *operation) (groups map[string][]string) {
	for service, m := range fleet.FindMixedServices(op.reports) {
		if groups == nil {
			groups = map[string][]string{}
		}
		groups[service] = m.Groups()
	}
	return groups
}
