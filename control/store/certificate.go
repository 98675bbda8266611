package store

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/certificate"
	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/internal/pause"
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
	// Uncovered describes work that may still run on the hosts of the colour, because no process
	// reports it.
	Uncovered []string `json:"uncovered,omitempty"`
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

func (s *Store) saveCertificate(ctx context.Context, c *Certificate) error {
	text, err := json.MarshalIndent(c, "", "  ")
	if err != nil {
		return err
	}
	err = s.documents().Edit(ctx, certificateID(c.Channel, c.Color), func(string) (string, error) { return string(text), nil })
	if err != nil {
		return fmt.Errorf("certificate of %s/%s was not stored: %w", c.Channel, c.Color, err)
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
		why := RevocationReasons(c, doc.Channel, reports)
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
	return c, fmt.Errorf("channel %s: %s: %w: %s", doc.Name, color, ErrRevoked, summarizeBlockers(c.Revoked.Why))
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

// RevocationReasons returns the reasons to revoke a certificate: processes of the colour that have started
// work since, have work in flight, or run consumer groups or jobs again. A process that was
// restarted must not have started any work. RevocationReasons is pure and does not use a clock.
func RevocationReasons(c *Certificate, ch *sdk.Channel, reports []sdk.Report) []Hold {
	before := map[string]certificate.Counts{}
	for _, e := range c.Roster {
		was := certificate.Counts{Requests: e.Starts, Work: map[string]int64{}}
		for _, w := range e.Work {
			was.Work[w.Kind] += w.Starts
		}
		before[e.Boot] = was
	}
	return publicBlockers(certificate.Recheck(ch, c.Color, before, reports))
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
		if !pause.For(ctx, s.cfg.poll) {
			return nil
		}
	}
}
