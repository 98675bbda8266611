package store

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/batch"
	"github.com/bluegreen-go/bluegreen/internal/control/store/certificate"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Details of blockers.
var (
	msgOldCodeRestarted   = message.Declare("blocker.old-code-restarted", "was started since the last batch and has the old code (%q)")
	msgNoProcessToRestart = message.Declare("blocker.none-to-restart", "no process can be restarted: %d are running and %s must stay alive; lower the setting alive")
)

// Restart describes how the processes of a drained colour get new code.
type Restart struct {
	batch.Rule
	Services []string // the services to restart; empty: all services of the channel
	// Version is the version that processes with the new code report. Only processes that started
	// after the certificate count. If Version is "", these have the new code unless they report a version of the
	// certificate and ran before the first batch, or next to a process with another version.
	Version string
	// Versions is for a Version of "". A process with another version than that of its service has the old code.
	Versions map[string]string
	Warm     time.Duration // how long a process must be up before the next batch
	// Proof selects the processes that have the new code without a restart.
	Proof fleet.Proof
	// After is the previous batch, after its restart. It is the zero Batch before the first one, and nil
	// if the caller keeps no batches.
	After *Batch
}

// Batch is a set of processes of a drained colour that may be restarted together.
type Batch struct {
	Channel   string       `json:"channel"`
	Color     sdk.Color    `json:"color"`
	Processes []Restarting `json:"processes"` // empty: all processes have the new code
	// Services has the progress of each service.
	Services map[string]batch.Last `json:"services"`
	// Anew is true if some processes already had the new code when the colour was certified again.
	Anew bool `json:"anew,omitempty"`
	// Certificate is the certificate of the colour, with the current evidence of these processes
	// only.
	Certificate *Certificate `json:"certificate,omitempty"`
}

// Restarting identifies a process to restart.
type Restarting struct {
	Service string `json:"service"`
	Host    string `json:"host"`
	Address string `json:"address"` // from which the process reports; ip:port of an external instance
	PID     int    `json:"pid"`     // 0 for an external instance
	Boot    string `json:"boot"`
	Version string `json:"version,omitempty"`
}

// String returns service, host, address, process id and boot id on one line.
func (p Restarting) String() string {
	pid := "-"
	if p.PID != 0 {
		pid = strconv.Itoa(p.PID)
	}
	return fmt.Sprintf("%s %s %s %s %s", p.Service, cmp.Or(p.Host, "-"), cmp.Or(p.Address, "-"), pid, p.Boot)
}

func newRestarting(m *fleet.Member) Restarting {
	id := m.Report.Identity
	if m.Role == fleet.RoleInstance {
		id.PID = 0 // a script must not take the port for a process id
	}
	return Restarting{id.Service, id.Host, m.Report.Address, id.PID, id.Boot, id.Version}
}

// NextBatch waits until the previous batch is back, and returns the next batch that may be
// restarted. The caller restarts its processes and calls NextBatch again with this batch as
// After. NextBatch publishes nothing. It does not measure the colour, which must already have a
// certificate.
//
// The error is a [*WaitError] after the store's limit, and a [*RuleError] if too few processes
// would stay. It wraps [ErrNotDrained] or [ErrRevoked] if the colour has no valid certificate.
func (s *Store) NextBatch(ctx context.Context, channel string, color sdk.Color, n Restart) (*Batch, error) {
	op, err := beginOperation(ctx, s, channel)
	if err != nil {
		return nil, err
	}
	op = op.withoutForce()
	for _, svc := range n.Services {
		if !op.doc.Has(svc) {
			return nil, transition.NewRuleError(transition.RuleStepOrder, op.doc.Channel, textForeignService.NewError(svc, strings.Join(op.doc.Services, ", ")))
		}
	}
	cert, err := op.store.Certificate(ctx, channel, color)
	switch {
	case err != nil:
		return nil, err
	case cert == nil:
		return nil, textStageNotDeployable.NewError(channel, message.Color(color), describeStage(op.doc, color), ErrNotDrained)
	case !cert.Drained:
		return nil, textForcedCertificate.NewError(channel, message.Color(color), ErrNotDrained)
	}
	recertified, isFirst := false, false
	switch a := n.After; {
	case a == nil:
	case len(a.Processes) == 0:
		n.After, isFirst = nil, a.Channel == "" // otherwise it is the end of an earlier deployment
	case a.Certificate == nil || a.Certificate.Out == cert.Out:
		recertified = a.Anew
	case n.Version == "":
		return nil, transition.NewRuleError(transition.RuleStepOrder, op.doc.Channel, textNewCertificate.NewError(message.Color(color)))
	default:
		n.After, recertified = nil, true
	}
	search := &batchSearch{op: op, Restart: n, cert: cert, certifiedBootIDs: certifiedBootIDs(cert), isRecertified: recertified, isFirst: isFirst}
	allowCertifiedToDisappear(ctx, op, search.certifiedBootIDs)
	waits, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	err = op.awaitDeployment(waits, waitNextBatch.New(message.Color(color)), func(r *roster.Roster) []fleet.Blocker {
		search.update(r)
		if search.fatalErr != nil {
			stop(search.fatalErr)
		}
		return slices.Compact(fleet.SortBlockers(search.blockers))
	}, func([]fleet.Blocker) stepFacts { return nil })
	if search.fatalErr != nil {
		return nil, search.fatalErr
	}
	return search.nextBatch, err
}

// batchSearch finds the next batch in the current reports.
type batchSearch struct {
	Restart
	op               *operation
	cert             *Certificate
	certifiedBootIDs map[string]bool // boot ids in the certificate
	isRecertified    bool            // some of the processes in the certificate may have the new code
	isFirst          bool            // the caller has restarted no process yet
	stability        stability
	nextBatch        *Batch
	blockers         []fleet.Blocker
	fatalErr         error // an error that no further wait can resolve
}

func (s *batchSearch) update(r *roster.Roster) {
	present := s.stability.observe(r, s.op.doc.Channel, s.cert.Color)
	slices.SortStableFunc(present, func(a, b *fleet.Member) int { return cmp.Compare(a.Report.Identity.Host, b.Report.Identity.Host) })
	s.nextBatch, s.blockers = &Batch{Channel: s.op.doc.Name, Color: s.cert.Color, Processes: []Restarting{}, Services: map[string]batch.Last{}, Anew: s.isRecertified}, nil
	s.checkCertificate(present)
	part := *s.cert
	part.Revision, part.Hash, part.At, part.By = s.op.doc.Revision, s.op.doc.Hash, time.Now().UTC().Truncate(time.Millisecond), s.op.settings.Author
	part.Roster, part.Dead = nil, nil
	for _, svc := range s.op.doc.Services {
		if len(s.Services) > 0 && !slices.Contains(s.Services, svc) {
			continue
		}
		of := slices.DeleteFunc(slices.Clone(present), func(m *fleet.Member) bool {
			return m.Report.Identity.Service != svc || !m.Role.RunsCode()
		})
		for _, m := range s.selectProcesses(svc, of) {
			s.nextBatch.Processes = append(s.nextBatch.Processes, newRestarting(m))
			part.Roster = append(part.Roster, newEvidence(m, s.op.doc.Name, s.cert.Color, true))
		}
	}
	if len(part.Roster) > 0 {
		s.nextBatch.Certificate = &part
	}
	if len(s.blockers) > 0 {
		s.nextBatch = nil
	}
}

// checkCertificate compares the colour's certificate with its processes. A start of work is final:
// the certificate is revoked.
func (s *batchSearch) checkCertificate(present []*fleet.Member) {
	reports := make([]sdk.Report, len(present))
	for i, m := range present {
		reports[i] = m.Report
	}
	s.blockers = revocationReasons(s.cert, s.op.doc.Channel, reports)
	if slices.ContainsFunc(s.blockers, func(b fleet.Blocker) bool { return b.Kind == certificate.KindStarted }) {
		s.fatalErr = newRevokedError(s.op.doc.Name, s.cert.Color, s.blockers)
	}
}

// selectProcesses returns the processes of a service that may be restarted next, or adds the blockers.
func (s *batchSearch) selectProcesses(svc string, of []*fleet.Member) (chosen []*fleet.Member) {
	now, byBoot, notReady := batch.Service{Want: s.requiredProcesses(svc)}, map[string]*fleet.Member{}, map[string][]fleet.Blocker{}
	var last batch.Last
	if s.After != nil {
		last = s.After.Services[svc]
	}
	version, hasNewCode := s.Version, s.newCodeTest(svc, of, last)
	for _, m := range of {
		id := m.Report.Identity
		fresh := hasNewCode(id) || s.Proof.Covers(m, s.Versions[svc], time.Now())
		if m.Process().IsVersionHidden() { // only its restart can show the new code
			fresh = !s.certifiedBootIDs[id.Boot] && !slices.Contains(last.Old, id.Boot)
		}
		if fresh && version == "" {
			version = id.Version
		}
		byBoot[id.Boot], notReady[id.Boot] = m, s.readinessBlockers(m, fresh, version)
		now.Processes = append(now.Processes, batch.Process{Boot: id.Boot, New: fresh, Held: len(notReady[id.Boot]) > 0})
	}
	a := s.nextAfterScaleIn(svc, now, last)
	for _, why := range a.Why {
		service := sdk.Identity{Service: svc, Color: s.cert.Color}
		switch why.Kind {
		case batch.Unready:
			s.blockers = append(s.blockers, notReady[why.Boot]...)
		case batch.There:
			s.blockers = append(s.blockers, fleet.NewBlocker(byBoot[why.Boot].Report.Identity, fleet.KindOutdated, fleet.MsgNotRestarted.New()))
		case batch.CameBack:
			id := byBoot[why.Boot].Report.Identity
			s.blockers = append(s.blockers, fleet.NewBlocker(id, fleet.KindOutdated, msgOldCodeRestarted.New(id.Version)))
		case batch.Away:
			s.blockers = append(s.blockers, fleet.NewBlocker(service, fleet.KindShort, fleet.MsgTooFewProcesses.New(len(of), max(now.Want, last.New+len(last.Old)))))
		case batch.Few:
			short := fleet.NewBlocker(service, fleet.KindShort, msgNoProcessToRestart.New(len(of), s.Alive))
			s.blockers = append(s.blockers, short)
			s.fatalErr = transition.NewRuleError(transition.RuleStepOrder, s.op.doc.Channel, message.Error(fleet.Describe(short), nil))
		}
	}
	s.nextBatch.Services[svc] = a.Last
	for _, boot := range a.Batch {
		chosen = append(chosen, byBoot[boot])
	}
	return chosen
}

// newCodeTest returns a function that reports whether a process of a service has the new code. A start after
// the certificate does not prove that: an autoscaler or a supervisor may have started the old code.
func (s *batchSearch) newCodeTest(svc string, of []*fleet.Member, last batch.Last) func(sdk.Identity) bool {
	if s.Version != "" {
		return func(id sdk.Identity) bool {
			return id.Version == s.Version && (!s.certifiedBootIDs[id.Boot] || s.isRecertified)
		}
	}
	isOldVersion := map[string]bool{}
	for _, e := range s.cert.Roster {
		if e.Own && e.Service == svc {
			isOldVersion[e.Version] = true
		}
	}
	if previous := previousVersion(s.op.doc.Channel, svc, s.cert.Color); len(isOldVersion) == 0 && previous != "" {
		isOldVersion[previous] = true // the service was restarting at the time of the certificate
	}
	mayBeNew := func(id sdk.Identity) bool { return s.Versions[svc] == "" || id.Version == s.Versions[svc] }
	hasNewVersion := func(id sdk.Identity) bool { return mayBeNew(id) && !isOldVersion[id.Version] }
	if s.isFirst || slices.ContainsFunc(of, func(m *fleet.Member) bool { return hasNewVersion(m.Report.Identity) }) {
		return hasNewVersion
	}
	// The new code may have the version of the old.
	return func(id sdk.Identity) bool {
		return mayBeNew(id) && !s.certifiedBootIDs[id.Boot] && !slices.Contains(last.Old, id.Boot)
	}
}

// nextAfterScaleIn is like [batch.Rule.Next], but stops waiting for processes that an autoscaler may have
// removed. Until the new code has started once, it gives up only one process.
func (s *batchSearch) nextAfterScaleIn(svc string, now batch.Service, last batch.Last) batch.Answer {
	running, wanted, hasReplicas := len(now.Processes), now.Want, s.op.settings.HasReplicas(svc, s.cert.Color)
	if accepted := last.New + len(last.Old); accepted > 0 && !hasReplicas {
		now.Want = min(wanted, accepted)
	}
	a := s.Next(now, last)
	isOnlyShort := len(a.Why) == 1 && a.Why[0].Kind == batch.Away
	mayStart := a.Last.New > 0 || running >= ProcessCount(s.cert, svc)-1
	if !isOnlyShort || !mayStart || hasReplicas && running < wanted || !s.stability.isScaledIn(running, wanted) {
		return a
	}
	now.Want = running
	return s.Next(now, batch.Last{})
}

// readinessBlockers returns the reasons why a process is not ready for the next batch.
func (s *batchSearch) readinessBlockers(m *fleet.Member, fresh bool, version string) (blockers []fleet.Blocker) {
	id, up := m.Report.Identity, m.Uptime(time.Now())
	if b, blocks := fleet.CheckConverged(toFleetDocument(s.op.doc), &m.Report); blocks {
		blockers = append(blockers, fleet.SortBlockers([]fleet.Blocker{b})...)
	}
	switch {
	case !fresh:
		return append(blockers, fleet.SortBlockers(certificate.OpenWorkBlockers(&m.Report, s.op.doc.Name, s.cert.Out))...)
	case id.Version != version && !m.Process().IsVersionHidden():
		blockers = append(blockers, fleet.NewBlocker(id, fleet.KindOutdated, fleet.MsgMixedVersions.New(id.Version, version)))
	case up < s.Warm:
		blockers = append(blockers, fleet.NewBlocker(id, fleet.KindCold, fleet.MsgWarmingUp.New(up.Round(time.Second), s.Warm)))
	}
	return blockers
}

// requiredProcesses returns the least number of processes of a service: as many as were certified,
// or fewer if the operator has set a lower number.
func (s *batchSearch) requiredProcesses(svc string) int {
	n := ProcessCount(s.cert, svc)
	if n == 0 && s.mustComeBack(svc) {
		n = 1
	}
	if s.op.settings.HasReplicas(svc, s.cert.Color) {
		n = min(n, s.op.RequiredProcesses(svc, s.cert.Color))
	}
	return n
}

// mustComeBack reports whether a runner waits for a service that the certificate lacks. Without a plan,
// the operator may have stopped it on purpose.
func (s *batchSearch) mustComeBack(svc string) bool {
	ch, color := s.op.doc.Channel, s.cert.Color
	return s.op.settings.Fence != 0 && previousVersion(ch, svc, color) != "" && !ch.IsWaived(svc, color)
}
