package store

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/certificate"
	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// CertificatePrefix + channel + "." + colour is the name of the document with the last
// certificate of a colour.
const CertificatePrefix = "bluegreen.certificate."

// Certificate states that no process of a colour has any work left in a channel: no requests,
// messages or job shards. It contains the evidence.
type Certificate struct {
	Channel  string    `json:"channel"`
	Color    sdk.Color `json:"color"`
	Drained  bool      `json:"drained"`  // false: a wait was forced
	Out      int64     `json:"out"`      // the revision at which the certification began; the colour was already out
	Revision int64     `json:"revision"` // the revision of the last round of reports
	Hash     string    `json:"hash"`     // of the document with that revision
	At       time.Time `json:"at"`
	By       string    `json:"by"`
	Quiet    string    `json:"quiet"` // how long no work has started
	// Forced lists the waits that the operator has forced to end.
	Forced []string `json:"forced,omitempty"`
	// Dead lists the processes that were declared dead, each with the author of the declaration.
	Dead   []Death    `json:"dead,omitempty"`
	Roster []Evidence `json:"roster"`
	// Processes has, for each service, the number of processes of the colour before the
	// deployment. After the deployment there must be as many again. Processes that represent
	// external instances do not count.
	Processes map[string]int `json:"processes,omitempty"`
	Revoked   *Revocation    `json:"revoked,omitempty"`
}

// processes returns the number of processes that a service must have after the deployment.
func (c *Certificate) processes(service string) int {
	if n, ok := c.Processes[service]; ok {
		return n
	}
	return c.certified()[service]
}

// certified returns the number of processes of the colour by service. Processes that represent
// external instances do not count.
func (c *Certificate) certified() map[string]int {
	count := map[string]int{}
	for _, e := range c.Roster {
		if e.Own && e.Version != sdk.Guarded {
			count[e.Service]++
		}
	}
	return count
}

// countProcesses sets Processes. If the colour has been out since its last certificate, a failed
// deployment may have lost processes. The larger number of the two certificates then counts.
func (r *operation) countProcesses(ctx context.Context, c *Certificate) error {
	c.Processes = c.certified()
	last, err := r.lastCertificate(ctx, c.Channel, c.Color)
	if err != nil || last == nil {
		return err
	}
	if in, err := r.wasInSince(ctx, r.doc, last); err != nil || in {
		return err
	}
	for _, service := range r.doc.Services {
		if n := last.processes(service); n > c.Processes[service] {
			c.Processes[service] = n
		}
	}
	return nil
}

// Evidence is the last report of one process of the roster.
type Evidence struct {
	Service   string    `json:"service"`
	Color     sdk.Color `json:"color"`
	Host      string    `json:"host"`
	PID       int       `json:"pid"`
	Boot      string    `json:"boot"`
	Version   string    `json:"version,omitempty"`
	Seq       int64     `json:"seq"`
	At        time.Time `json:"at"`
	Converged int64     `json:"converged"`
	InFlight  int64     `json:"inFlight"`
	Starts    int64     `json:"starts"`
	Own       bool      `json:"own"` // the process belongs to the certified colour and a service of the channel
	// Parts lists the adapters of the process: rpc, mq, job …
	Parts []string `json:"parts,omitempty"`
	// Work is the state of the consumer groups and jobs, for a process with Own set. It may be
	// empty if Parts has neither mq nor job.
	Work []Work `json:"work,omitempty"`
}

// Work is the evidence of one consumer group or job. See [sdk.Work].
type Work struct {
	Kind     string `json:"kind"` // mq or job
	Name     string `json:"name,omitempty"`
	Drained  bool   `json:"drained"`
	Running  int64  `json:"running"`
	Pending  int64  `json:"pending"`
	Starts   int64  `json:"starts"`
	Revision int64  `json:"revision"`
	State    string `json:"state,omitempty"`
}

// Revocation contains the reasons why a certificate is not valid any more.
type Revocation struct {
	At  time.Time `json:"at"`
	Why []Hold    `json:"why"`
}

func certificateID(channel string, color sdk.Color) string {
	return CertificatePrefix + channel + "." + color.String()
}

// Certify waits for the quiet time of a colour that is out, certifies the colour and stores the
// certificate in the backend.
func (s *Store) Certify(ctx context.Context, channel string, color sdk.Color) (*Certificate, error) {
	r, err := s.beginOperation(ctx, channel)
	if err != nil {
		return nil, err
	}
	if err := checkActive(r.doc.Channel, color); err != nil {
		return nil, err
	}
	return r.certify(ctx, color)
}

// certify does the last step of a close. It waits until all processes have converged with the
// colour out, and until no work has started on the colour for the quiet time. A new round of
// reports must confirm this.
func (r *operation) certify(ctx context.Context, color sdk.Color) (*Certificate, error) {
	if r.doc.Stage.Of(color) != sdk.Out {
		return nil, fmt.Errorf("channel %s: %s is %s: %w", r.doc.Name, color, r.doc.Stage.Of(color), ErrNotDrained)
	}
	out, began := r.doc.Revision, time.Now()
	own := fleet.OfColor(r.doc.Channel, color)
	if err := r.awaitConverged(ctx); err != nil {
		return nil, err
	}
	if drained, err := r.quietSinceZero(ctx, color, out); err != nil {
		return nil, err
	} else if drained {
		return r.issueCertificate(ctx, color, out, time.Since(r.zeroAt))
	}
	for {
		var before map[string]certificate.Counts
		r.withRoster(func(ro *roster) { before = certificate.Count(ro.Roster, r.doc.Name, color, own) })
		moved, err := r.awaitQuietTime(ctx, color, out, before)
		if err != nil {
			return nil, err
		}
		if len(moved) == 0 {
			return r.issueCertificate(ctx, color, out, r.cfg.quiet)
		}
		r.emit(Restarted{r.doc.Name, "quiet time of " + color.String(), moved})
		if time.Since(began) < r.cfg.timeout {
			continue
		}
		if r.cfg.force {
			r.forcedWaits = append(r.forcedWaits, "quiet time: "+summarizeHolds(moved))
			return r.issueCertificate(ctx, color, out, r.cfg.quiet)
		}
		return nil, &WaitError{Channel: r.doc.Name, What: color.String() + " to stay quiet", Revision: r.doc.Revision, After: time.Since(began), Holds: moved}
	}
}

// awaitQuietTime waits for the quiet time. It returns the processes that have started work of the
// colour in this time, or else the blockers after a new round of reports.
func (r *operation) awaitQuietTime(ctx context.Context, color sdk.Color, out int64, before map[string]certificate.Counts) ([]Hold, error) {
	own := fleet.OfColor(r.doc.Channel, color)
	moved := func(ro *roster) []Hold {
		return holdsOf(certificate.StartedSince(ro.Roster, r.doc.Name, color, before, own))
	}
	r.emit(Settling{r.doc.Name, color.String() + " stays quiet", r.cfg.quiet})
	r.progressAt = time.Now()
	for began, until := time.Now(), time.Now().Add(r.cfg.quiet); time.Now().Before(until); {
		r.emitProgress(color.String()+" stays quiet", began, r.cfg.quiet, nil)
		if err := pause(ctx, min(r.cfg.poll, time.Until(until))); err != nil {
			return nil, err
		}
		var held []Hold
		_, _ = r.observe(ctx, func(ro *roster) []Hold { held = moved(ro); return nil })
		if len(held) > 0 {
			return held, nil
		}
	}
	return r.certificateBlockers(ctx, color, out, before)
}

// certificateBlockers asks for a new round of reports and returns the blockers of the certificate.
func (r *operation) certificateBlockers(ctx context.Context, color sdk.Color, out int64, before map[string]certificate.Counts) ([]Hold, error) {
	if err := r.probe(ctx, color.String()+" is quiet"); err != nil {
		return nil, err
	}
	if err := r.readRegistry(ctx); err != nil {
		return nil, err
	}
	var held []Hold
	r.withRoster(func(ro *roster) {
		held = holdsOf(certificate.Check(ro.Roster, r.doc.followed(), color, out, before, r.need))
	})
	return held, nil
}

// quietSinceZero reports whether the colour is drained without a quiet time. All of these must be
// true: the zero rounds have shown that no work was in flight, no work has started since then,
// all callers report, and all processes see that the colour is out.
func (r *operation) quietSinceZero(ctx context.Context, color sdk.Color, out int64) (bool, error) {
	if r.cfg.quietFixed || r.countsAtZero == nil || len(r.forcedWaits) > 0 || !r.callersReport() {
		return false, nil
	}
	held, err := r.certificateBlockers(ctx, color, out, r.countsAtZero)
	return err == nil && len(held) == 0 && r.callersReport(), err
}

// callersReport reports whether all callers of the channel's services seem to send reports. It
// returns false if a process is missing or was declared dead, or if a service has got requests
// without decisions since all processes knew the release.
func (r *operation) callersReport() (all bool) {
	r.withRoster(func(ro *roster) {
		present, missing := ro.Present()
		all = ro.began > 0 && len(missing)+len(ro.dead)+len(r.cfg.dead) == 0
		for _, m := range present {
			c, _ := m.Report.Of(r.doc.Name)
			if id := m.Report.Identity; r.doc.Has(id.Service) {
				all = all && id.Version != sdk.Guarded && c.Undecided > 0 && c.Undecided <= ro.began
			}
		}
	})
	return all
}

// issueCertificate creates and stores the certificate. From then on the processes of the colour may
// be restarted; they do not count as missing.
func (r *operation) issueCertificate(ctx context.Context, color sdk.Color, out int64, quiet time.Duration) (*Certificate, error) {
	c := &Certificate{
		Channel: r.doc.Name, Color: color, Out: out, Revision: r.doc.Revision, Hash: r.doc.Hash,
		At: time.Now().UTC().Truncate(time.Millisecond), By: r.cfg.author, Quiet: quiet.Round(100 * time.Millisecond).String(), Forced: r.forcedWaits,
		Drained: len(r.forcedWaits) == 0,
	}
	own := fleet.OfColor(r.doc.Channel, color)
	r.withRoster(func(ro *roster) {
		present, _ := ro.Present()
		for _, m := range present {
			c.Roster = append(c.Roster, evidence(&m.Report, r.doc.Name, color, own(m.Report.Identity)))
		}
		for _, boot := range sortedKeys(ro.dead) {
			c.Dead = append(c.Dead, ro.dead[boot])
		}
		if c.Drained {
			ro.Excuse(own)
		}
	})
	if err := r.countProcesses(ctx, c); err != nil {
		r.emit(Warned{r.doc.Name, "it is not known how many processes " + color.String() + " had before: " + err.Error()})
	}
	if err := r.saveCertificate(ctx, c); err != nil {
		return nil, err
	}
	r.trySaveRoster(ctx, true) // so that other controllers do not miss these processes either
	r.emit(Certified{c})
	return c, nil
}

func evidence(rep *sdk.Report, channel string, color sdk.Color, own bool) Evidence {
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
	}
}

func (s *Store) saveCertificate(ctx context.Context, c *Certificate) error {
	text, err := json.MarshalIndent(c, "", "  ")
	if err != nil {
		return err
	}
	err = s.documents().Edit(ctx, certificateID(c.Channel, c.Color), func(string) (string, error) { return string(text), nil })
	if err != nil {
		return fmt.Errorf("certificate of %s/%s is not kept: %w", c.Channel, c.Color, err)
	}
	return nil
}

// Certificate returns the valid certificate of a colour that is out, or nil if there is none.
//
// It compares the certificate with the current reports. If work has started on the colour since,
// it revokes the certificate, stores this and emits a [Revoked] event. The error then wraps
// [ErrRevoked].
func (s *Store) Certificate(ctx context.Context, channel string, color sdk.Color) (*Certificate, error) {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return nil, err
	}
	reports, err := s.backend.Agents(ctx)
	if err != nil && len(reports) == 0 {
		return nil, err
	}
	return s.checkCertificate(ctx, doc, color, reports)
}

// checkCertificate does the work of [Store.Certificate] with reports that the caller has already
// read.
func (s *Store) checkCertificate(ctx context.Context, doc Doc, color sdk.Color, reports []sdk.Report) (*Certificate, error) {
	if doc.StageOf(color) != sdk.Out {
		return nil, nil
	}
	c, err := s.lastCertificate(ctx, doc.Name, color)
	if err != nil || c == nil {
		return nil, err
	}
	if in, err := s.wasInSince(ctx, doc, c); err != nil || in {
		return nil, err // the colour was in since then: the certificate is outdated
	}
	if c.Revoked == nil {
		why := Judge(c, doc.Channel, reports)
		if len(why) == 0 {
			return c, nil
		}
		c.Revoked = &Revocation{At: time.Now().UTC().Truncate(time.Millisecond), Why: why}
		c.Drained = false
		if err := s.saveCertificate(ctx, c); err != nil {
			s.emit(Warned{doc.Name, err.Error()})
		}
		s.emit(Revoked{c})
	}
	return c, fmt.Errorf("channel %s: %s: %w: %s", doc.Name, color, ErrRevoked, summarizeHolds(c.Revoked.Why))
}

// lastCertificate reads the last certificate of a colour, valid or not.
func (s *Store) lastCertificate(ctx context.Context, channel string, color sdk.Color) (*Certificate, error) {
	text, err := s.documents().Load(ctx, certificateID(channel, color))
	if err != nil || text == "" {
		return nil, err
	}
	c := &Certificate{}
	if err := json.Unmarshal([]byte(text), c); err != nil {
		return nil, fmt.Errorf("certificate of %s/%s: %w", channel, color, err)
	}
	return c, nil
}

// wasInSince reports whether the colour was in after the certificate was created.
func (s *Store) wasInSince(ctx context.Context, doc Doc, c *Certificate) (bool, error) {
	entries, err := s.History(ctx, doc.Name)
	if err != nil {
		return false, err
	}
	for _, e := range entries {
		if e.Revision <= c.Revision || e.Revision > doc.Revision {
			continue
		}
		if ch, err := e.Channel(); err == nil && fleet.Serves(ch, c.Color) {
			return true, nil
		}
	}
	return c.Revision > doc.Revision, nil
}

// Judge returns the reasons to revoke a certificate: processes of the colour that have started
// work since, have work in flight, or run consumer groups or jobs again. A process that was
// restarted must not have started any work. Judge is pure and does not use a clock.
func Judge(c *Certificate, ch *sdk.Channel, reports []sdk.Report) []Hold {
	before := map[string]certificate.Counts{}
	for _, e := range c.Roster {
		was := certificate.Counts{Requests: e.Starts, Work: map[string]int64{}}
		for _, w := range e.Work {
			was.Work[w.Kind] += w.Starts
		}
		before[e.Boot] = was
	}
	return holdsOf(certificate.Recheck(ch, c.Color, before, reports))
}

// Watch checks the certificate of a colour at each poll interval. It returns nil when the context
// ends, [ErrRevoked] when the certificate is revoked, and [ErrNotDrained] when the colour is in
// again.
func (s *Store) Watch(ctx context.Context, channel string, color sdk.Color) error {
	for {
		c, err := s.Certificate(ctx, channel, color)
		switch {
		case errors.Is(err, ErrRevoked), errors.Is(err, ErrNotFound):
			return err
		case err == nil && c == nil:
			return fmt.Errorf("channel %s: %s: %w", channel, color, ErrNotDrained)
		}
		if pause(ctx, s.cfg.poll) != nil {
			return nil
		}
	}
}
