package observe

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/clock"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/release/recordstore"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Reader reads the facts of a release.
type Reader struct {
	recordstore.Client

	Outages OutageReporter // nil without a controller that knows them
	// ReleasedElsewhere returns the versions that other channels have left since the last release of a channel. It may be nil.
	ReleasedElsewhere func(ctx context.Context, channel string) map[string]string
}

// OutageReporter is an optional interface of a controller. Process reports cannot tell a service that
// crashes from one that is scaled to zero, or that has never run. The platform can.
type OutageReporter interface {
	// DownServices returns, for each colour, the services that should have processes and cannot keep any running.
	DownServices(ctx context.Context) (sdk.PerColor[[]string], error)
}

// AddFacts adds to the record what the present state has shown, before the record takes the input that ends it.
// A failure does not stop the release.
func (r Reader) AddFacts(ctx context.Context, rec *record.Record, in record.Input) {
	r.RecordLaterOutages(ctx, rec)
	step := rec.Step()
	isRunning := rec.State.Status == record.Running
	isDrain := isRunning && (step.Kind == plan.Close || step.Kind == plan.Withdraw)
	hasDrained := in == record.Done && (isDrain || rec.State.Status == record.Aborting)
	hasOpened := isRunning && step.Kind == plan.Open && step.Phase == plan.Ramping
	hasFinished := in == record.Done && step.Kind == plan.Finish
	if hasDrained || hasOpened || hasFinished {
		r.recordVersionsAndDrains(ctx, rec, hasOpened)
	}
	if hasDrained || hasFinished { // before the processes are replaced, and at the end
		reports := r.ReadDeadLetters(ctx, rec)
		if rec.State.Status == record.Aborting || hasDrained && rec.State.IsRollback() && rec.Facts.Cause == nil {
			rec.CompleteCause(reports)
		}
		if rec.State.Status == record.Aborting || hasFinished && rec.Course().Back {
			r.recordUnstoppedCode(ctx, rec, reports)
		}
	}
	hasConverged := in == record.Done && isRunning && (step.Kind == plan.Activate || step.Kind == plan.Finish)
	if hasConverged || hasDrained && rec.State.Status == record.Aborting {
		r.recordGaps(ctx, rec, hasConverged)
	}
}

func (r Reader) recordVersionsAndDrains(ctx context.Context, rec *record.Record, hasOpened bool) {
	st, err := r.Fenced(rec).Status(ctx, rec.Channel)
	if err != nil {
		if ctx.Err() == nil {
			r.Log.Warn("release: failed to record the versions and drain certificates of this step", "channel", rec.Channel, "step", rec.Step().String(), "error", err)
		}
		return
	}
	if rec.RecordStatus(st, hasOpened); hasOpened {
		rec.Facts.SkipsRamp = r.isRampUseless(ctx, rec, st)
	}
}

// ReadDeadLetters adds the dead letters that the processes report now to the record, and returns the reports. It stores nothing.
func (r Reader) ReadDeadLetters(ctx context.Context, rec *record.Record) []sdk.Report {
	if rec.State.Over() {
		return nil
	}
	ch, reports := r.ReadReports(ctx, rec.Channel)
	if ch != nil {
		rec.Facts.DeadLetters = record.MergeDeadLetters(rec.Facts.DeadLetters, ch, rec.Release(), reports)
	}
	return reports
}

// isRampUseless reports whether a fix must get all traffic at once, because a mended service is still down on the
// old colour. In a ramp, its requests would fail or mix old and new code. Without proof, the ramp stays.
func (r Reader) isRampUseless(ctx context.Context, rec *record.Record, st *store.Status) bool {
	if !rec.MendsOutage() {
		return false
	}
	registered, err := r.findUnreportedServices(ctx, rec, st)
	if err != nil {
		if ctx.Err() == nil {
			r.Log.Warn("release: the ramp is not skipped, because the registry cannot be read", "channel", rec.Channel, "error", err)
		}
		return false
	}
	old := rec.ServiceStates(st, rec.First().Other(), registered)
	return slices.ContainsFunc(rec.DeployedServices(st.Channel), func(service string) bool {
		return old[service].Presence == fleet.Down && rec.StaysDown(service, record.OldCode)
	})
}

// RecordDownServices records the services that have run before and are down when a release begins. A
// service that has never run is not among them, so that the first step still refuses it.
// last is the previous release, or nil.
func (r Reader) RecordDownServices(ctx context.Context, rec, last *record.Record, ch *sdk.Channel) error {
	if last != nil {
		rec.Facts.External = last.Facts.External
	}
	outages, err := r.findOutages(ctx, rec, last, ch)
	if err != nil {
		return err
	}
	down := map[string]string{}
	count := map[sdk.Color]int{}
	mendsAny := false
	for _, o := range outages {
		keepsVersion := o.version != "" && o.version == rec.ParsedPlan().Deploy.Versions[o.service] // the old versions are not recorded yet
		isMended := rec.DeploysService(o.service) && !keepsVersion
		mendsAny = mendsAny || isMended
		if o.runsOnOtherColor && !isMended {
			continue // the release would drain its last processes
		}
		down[o.service] = o.version
		count[o.color]++
		r.Log.Warn("release: a service is down; the release begins without its processes", "channel", rec.Channel, "service", o.service, "color", o.color)
	}
	if len(down) == 0 {
		return nil
	}
	if second := rec.First().Other(); rec.Replaces == nil && count[second] > count[rec.First()] {
		rec.BeginWith(second) // the colour that still serves must not be drained first
	}
	rec.Facts.Down = down
	if mendsAny {
		rec.Reject(rec.First())
	}
	return nil
}

// serviceOutage describes a service that has run on a colour, and is down there.
type serviceOutage struct {
	service, version string
	color            sdk.Color
	runsOnOtherColor bool
}

// findOutages asks the controller if it knows the outages, and otherwise reads the process reports.
func (r Reader) findOutages(ctx context.Context, rec, last *record.Record, ch *sdk.Channel) (all []serviceOutage, err error) {
	if r.Outages != nil {
		all, err = reportedOutages(ctx, r.Outages, rec)
		// A colour that is out may have the code of a replaced release.
		return slices.DeleteFunc(all, func(o serviceOutage) bool { return ch.StageOf(o.color) == sdk.Out }), err
	}
	st, registered, err := r.readStatusWithLateReports(ctx, rec)
	if err != nil {
		return nil, err
	}
	for _, color := range sdk.Colors {
		absent := rec.DownServices(st, color, registered)
		if len(absent) == 0 {
			continue
		}
		known, err := r.lastKnownVersions(ctx, rec.Channel, last, color)
		if err != nil {
			return nil, err
		}
		other := rec.ServiceStates(st, color.Other(), registered)
		for _, service := range absent {
			if version, hasRun := known[service]; hasRun {
				all = append(all, serviceOutage{service, version, color, other[service].Presence != fleet.Down})
			}
		}
	}
	return all, nil
}

// reportedOutages returns the outages of the services that the old code has.
func reportedOutages(ctx context.Context, reporter OutageReporter, rec *record.Record) (all []serviceOutage, err error) {
	down, err := reporter.DownServices(ctx)
	if err != nil || rec.ParsedPlan().Deploy.Controller == nil {
		return nil, err
	}
	for _, color := range sdk.Colors {
		for _, service := range down.Of(color) {
			if version, isOld := rec.ParsedPlan().Deploy.Controller.From[service]; isOld {
				all = append(all, serviceOutage{service, version, color, !slices.Contains(down.Of(color.Other()), service)})
			}
		}
	}
	return all, nil
}

// RecordLaterOutages records the services whose old code has gone down during the release of a
// controller, and that no colour serves. They would block each further step and the abort, and so the fix.
func (r Reader) RecordLaterOutages(ctx context.Context, rec *record.Record) {
	if r.Outages == nil {
		return
	}
	outages, _ := reportedOutages(ctx, r.Outages, rec) // after an error, the next change of the release asks again
	for _, o := range outages {
		if !o.runsOnOtherColor && (rec.Code.Of(o.color).Runs == record.OldCode || !rec.DeploysService(o.service)) {
			down := map[string]string{o.service: o.version}
			maps.Copy(down, rec.Facts.Down)
			rec.Facts.Down = down
		}
	}
}

// findUnreportedServices returns the colours of services that seem to be down, but have an enabled instance in the
// registry. It reads the registry only if a service seems to be down.
func (r Reader) findUnreportedServices(ctx context.Context, rec *record.Record, st *store.Status) (map[record.ServiceColor]bool, error) {
	found := map[record.ServiceColor]bool{}
	for _, color := range sdk.Colors {
		down := rec.DownServices(st, color, nil)
		if len(down) == 0 {
			continue
		}
		instances, err := r.Store.RegisteredInstances(ctx, down)
		if err != nil {
			return nil, err
		}
		for _, service := range down {
			// An instance without a colour serves both colours, unless it belongs to a lane.
			hasLane := slices.ContainsFunc(st.Processes, func(p store.Process) bool { return p.Service == service && p.Lane != "" })
			serves := func(i store.Instance) bool { return i.Color == color || i.Color == sdk.Neutral && !hasLane }
			if slices.ContainsFunc(instances[service], serves) {
				found[record.ServiceColor{Service: service, Color: color}] = true
			}
		}
	}
	return found, nil
}

// A command that starts just after an outage of the backend knows nothing of it, and cannot tell a process that
// reconnects from a dead one. Its report does not show the outage either: the client of Nacos sends the last one again.
// So the decisions that cannot be taken back give processes some time to report.

const (
	// reconnectCheckInterval is the time between two checks for processes that may be reconnecting.
	reconnectCheckInterval = time.Second
	// LateReportTime is how long a new release waits for the next process to return. It delays each fix
	// of a service that is down, so it is shorter than [fleet.ReconnectTime].
	LateReportTime = 10 * time.Second
)

// ViewOf returns the view of a channel's fleet. It blocks during an outage, as far as the store repeats requests. An idle
// channel has no roster, and neither has one that cannot be read; their view knows only the time.
func ViewOf(ctx context.Context, s *store.Store, ch *sdk.Channel) fleet.View {
	if ch.IsActive() {
		if seen, err := s.Observe(ctx, ch.Name); err == nil {
			return seen.View
		}
	}
	return fleet.View{Now: time.Now()}
}

// readStatusAfterGuards returns the status of the channel. It first waits until the guards of the colours have
// an instance or proof that there is none, but not longer than processes may take to reconnect.
func readStatusAfterGuards(ctx context.Context, s *store.Store, channel string, colors ...sdk.Color) (*store.Status, error) {
	for began := time.Now(); ; {
		st, err := s.Status(ctx, channel)
		if err != nil {
			return nil, err
		}
		isSearching := func(p store.Process) bool {
			return p.Role == fleet.RoleSearching && slices.Contains(colors, p.Color) && st.Channel.StageOf(p.Color) != sdk.Out
		}
		if !slices.ContainsFunc(st.Processes, isSearching) || !ViewOf(ctx, s, st.Channel).MayReconnect(began) {
			return st, nil
		}
		if err := clock.Sleep(ctx, reconnectCheckInterval); err != nil {
			return nil, err
		}
	}
}

// readStatusWithLateReports returns the status of the channel. While a service has no process, it adds the processes
// that reconnect. Those that have just started do not count: a service in a crash loop is down. registered has
// the colours of services whose instances were in the registry before and after the wait, without any report.
func (r Reader) readStatusWithLateReports(ctx context.Context, rec *record.Record) (st *store.Status, registered map[record.ServiceColor]bool, err error) {
	s := r.Fenced(rec)
	if st, err = readStatusAfterGuards(ctx, s, rec.Channel, sdk.Colors[:]...); err != nil {
		return nil, nil, err
	}
	rec.RecordExternalServices(st)
	began := time.Now()
	if registered, err = r.findUnreportedServices(ctx, rec, st); err != nil {
		return nil, nil, err
	}
	isKnown := map[string]bool{}
	for _, p := range st.Processes {
		isKnown[p.Boot] = true
	}
	if absent := absentServiceColors(rec, st); len(absent) > 0 {
		r.Log.Warn("release: some services have no process; waiting in case they are reconnecting", "channel", rec.Channel, "services", strings.Join(absent, ", "))
	}
	for lastReturn := time.Now(); len(absentServiceColors(rec, st)) > 0 && time.Since(lastReturn) < LateReportTime; {
		if err := clock.Sleep(ctx, reconnectCheckInterval); err != nil {
			return nil, nil, err
		}
		later, err := s.Status(ctx, rec.Channel)
		if err != nil {
			return nil, nil, err
		}
		for _, p := range later.Processes {
			if p.Role == fleet.RoleSDK { // its report explains its instance
				delete(registered, record.ServiceColor{Service: p.Service, Color: p.Color})
			}
			if !isKnown[p.Boot] && began.Sub(p.Identity.Start) > LateReportTime {
				st.Processes = append(st.Processes, p)
				isKnown[p.Boot] = true
				lastReturn = time.Now()
			}
		}
	}
	if len(registered) == 0 {
		return st, nil, nil
	}
	still, err := r.findUnreportedServices(ctx, rec, st)
	maps.DeleteFunc(registered, func(at record.ServiceColor, _ bool) bool { return !still[at] })
	return st, registered, err
}

// absentServiceColors returns each service with each colour on which it has no process, as in "order/blue".
func absentServiceColors(rec *record.Record, st *store.Status) (absent []string) {
	for _, color := range sdk.Colors {
		for _, service := range rec.DownServices(st, color, nil) {
			absent = append(absent, service+"/"+color.String())
		}
	}
	return absent
}

// AwaitOldCode blocks until the second colour has a process of each service. It returns an error if they have had
// their time to reconnect, now or earlier. It returns nil if the reports prove nothing.
func (r Reader) AwaitOldCode(ctx context.Context, rec *record.Record) error {
	for began, isFinal := time.Now(), false; ; {
		st, err := readStatusAfterGuards(ctx, r.Fenced(rec).With(noRetries), rec.Channel, rec.First().Other())
		if err != nil || len(st.Processes) == 0 {
			return context.Cause(ctx)
		}
		switch lost := rec.ServicesWithoutOldCode(st); {
		case len(lost) == 0:
			return nil
		case isFinal:
			return message.Error(rec.DescribeLostOldCode(lost[0]), nil)
		}
		view := ViewOf(ctx, r.Store, st.Channel)
		isFinal = !view.IsOutage() && len(view.Reconnecting()) == 0 || !view.MayReconnect(began)
		if isFinal {
			continue // the processes may have returned since the last read
		}
		if err := clock.Sleep(ctx, reconnectCheckInterval); err != nil {
			return err
		}
	}
}

// CheckAbortPossible reads the processes if [record.Record.CheckAbort] depends on them.
func (r Reader) CheckAbortPossible(ctx context.Context, rec *record.Record) error {
	if rec.State.Over() || rec.Step().Phase != plan.Redeploying {
		return nil
	}
	st, err := r.Fenced(rec).Status(ctx, rec.Channel)
	if err != nil {
		return err
	}
	if !st.Unreadable.IsZero() {
		return textOldCodeUnknown.NewError(rec.Channel, st.Unreadable)
	}
	now := *rec // other goroutines read the record
	if err := r.ReadDeploymentStart(ctx, &now); err != nil {
		return err
	}
	return now.CheckAbort(st)
}
