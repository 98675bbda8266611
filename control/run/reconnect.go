package run

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/documents"
	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/internal/reporting"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// A command that starts just after an outage of the backend knows nothing of it, and cannot tell a process that
// reconnects from a dead one. Its report does not show the outage either: the client of Nacos sends the last one again.
// So the decisions that cannot be taken back give processes some time to report.

const (
	// reconnectCheckInterval is the time between two checks for processes that may be reconnecting.
	reconnectCheckInterval = time.Second
	// lateReportTime is how long a new release waits for the next process to return. It delays each fix
	// of a service that is down, so it is shorter than [documents.ReconnectTime].
	lateReportTime = 10 * time.Second
)

// readStatusWithLateReports returns the status of the channel. While a service has no process, it adds the processes
// that reconnect. Those that have just started do not count: a service in a crash loop is down. registered has
// the colours of services whose instances were in the registry before and after the wait, without any report.
func (r *Runner) readStatusWithLateReports(ctx context.Context, rec *Record) (st *store.Status, registered map[serviceColor]bool, err error) {
	s := r.fencedStore(rec)
	if st, err = readStatusAfterGuards(ctx, s, rec.Channel, sdk.Colors[:]...); err != nil {
		return nil, nil, err
	}
	rec.recordExternalServices(st)
	began := time.Now()
	if registered, err = r.findUnreportedServices(ctx, rec, st); err != nil {
		return nil, nil, err
	}
	isKnown := map[string]bool{}
	for _, p := range st.Processes {
		isKnown[p.Boot] = true
	}
	if absent := rec.absentServiceColors(st); len(absent) > 0 {
		r.log.Warn("release: some services have no process; waiting in case they are reconnecting", "channel", rec.Channel, "services", strings.Join(absent, ", "))
	}
	for lastReturn := time.Now(); len(rec.absentServiceColors(st)) > 0 && time.Since(lastReturn) < lateReportTime; {
		if err := sleep(ctx, reconnectCheckInterval); err != nil {
			return nil, nil, err
		}
		later, err := s.Status(ctx, rec.Channel)
		if err != nil {
			return nil, nil, err
		}
		for _, p := range later.Processes {
			if p.Role == fleet.RoleSDK { // its report explains its instance
				delete(registered, serviceColor{p.Service, p.Color})
			}
			if !isKnown[p.Boot] && began.Sub(p.Identity.Start) > lateReportTime {
				st.Processes, isKnown[p.Boot], lastReturn = append(st.Processes, p), true, time.Now()
			}
		}
	}
	if len(registered) == 0 {
		return st, nil, nil
	}
	still, err := r.findUnreportedServices(ctx, rec, st)
	maps.DeleteFunc(registered, func(at serviceColor, _ bool) bool { return !still[at] })
	return st, registered, err
}

// absentServiceColors returns each service with each colour on which it has no process, as in "order/blue".
func (r *Record) absentServiceColors(st *store.Status) (absent []string) {
	for _, color := range sdk.Colors {
		for _, service := range r.downServices(st, color, nil) {
			absent = append(absent, service+"/"+color.String())
		}
	}
	return absent
}

// mayBeReconnecting reports whether a rollback should wait for services without old code: each has a missing
// process, and the first colour serves meanwhile. To deploy them would send all traffic to the new code first.
func (r *Record) mayBeReconnecting(st *store.Status, lost []string) bool {
	isGone := func(service string) bool {
		return !slices.ContainsFunc(st.Holds, func(b store.Blocker) bool {
			return b.Kind == store.Missing && b.Service == service && b.Color == r.First().Other()
		})
	}
	return !r.State.Back && st.Channel.StageOf(r.First()) != sdk.Out && !slices.ContainsFunc(lost, isGone)
}

// withdrawFirstColor sends all traffic to the second colour, and takes the first one out. In a rollback, it returns
// an error for [Runner.rerouteRollback] if the old code is gone.
func (r *Runner) withdrawFirstColor(ctx context.Context, rec *Record, ch *sdk.Channel) error {
	abort := func() error {
		_, err := r.fencedStore(rec).Abort(ctx, rec.Channel, rec.First(), false)
		return err
	}
	if !rec.State.ByRollback || !rec.State.Deployed || ch.StageOf(rec.First()) == sdk.Out {
		return abort()
	}
	if !reporting.IsLarge(ch) { // see [Runner.abortsWithoutReports]
		if err := r.awaitOldCode(ctx, rec); err != nil {
			return err
		}
	}
	err := abort()
	if refusal, ok := errors.AsType[*store.RuleError](err); !ok || refusal.Rule != store.S2 {
		return err
	}
	if err := r.awaitOldCode(ctx, rec); err != nil {
		return err
	}
	return abort()
}

// awaitOldCode blocks until the second colour has a process of each service. It returns an error if they have had
// their time to reconnect, now or earlier. It returns nil if the reports prove nothing.
func (r *Runner) awaitOldCode(ctx context.Context, rec *Record) error {
	noRetries := store.WithRetryTimeout(0) // an outage must not use up the time
	for deadline, isFinal := time.Now().Add(documents.ReconnectTime), false; ; {
		st, err := readStatusAfterGuards(ctx, r.fencedStore(rec).With(noRetries), rec.Channel, rec.First().Other())
		if err != nil || len(st.Processes) == 0 {
			return context.Cause(ctx)
		}
		switch lost := rec.servicesWithoutOldCode(st); {
		case len(lost) == 0:
			return nil
		case isFinal:
			return errors.New(rec.describeLostOldCode(lost[0]))
		}
		_, err = r.store.With(noRetries).CompleteReports(ctx, rec.Channel)
		if isFinal = err == nil || time.Now().After(deadline); isFinal {
			continue // the processes may have returned since the last read
		}
		if err := sleep(ctx, reconnectCheckInterval); err != nil {
			return err
		}
	}
}
