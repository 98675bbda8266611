package store

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/store/certificate"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func certificateID(channel string, color sdk.Color) string {
	return catalog.Certificate + channel + "." + color.String()
}

// renderCertificate returns the document of a certificate. It stores a large one in pages first.
func renderCertificate(ctx context.Context, s *Store, c *Certificate) ([]byte, error) {
	stored := storedCertificate{Certificate: c}
	text, err := json.MarshalIndent(stored, "", "  ")
	if text = documents.EscapeJSON(text); len(text) > documents.MaxStoredBytes {
		text, err = json.Marshal(stored)
	}
	if text = documents.EscapeJSON(text); len(text) <= documents.MaxStoredBytes {
		return text, err
	}
	pages, err := s.Documents().WritePages(ctx, certificateID(c.Channel, c.Color), text)
	if err != nil {
		return nil, err
	}
	head := &Certificate{Channel: c.Channel, Color: c.Color, Revision: c.Revision, At: c.At, By: c.By, Processes: c.Processes}
	text, err = json.Marshal(storedCertificate{Certificate: head, Pages: &pages})
	return documents.EscapeJSON(text), err
}

func saveCertificate(ctx context.Context, s *Store, c *Certificate) error {
	text, err := renderCertificate(ctx, s, c)
	if err == nil {
		err = s.Documents().Edit(ctx, certificateID(c.Channel, c.Color), func(string) (string, error) { return string(text), nil })
	}
	if err != nil {
		return textCertificateUnwritten.NewError(c.Channel, c.Color, err)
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
	reports, err := s.ChannelReports(ctx, doc.Channel)
	if err != nil && len(reports) == 0 {
		return nil, err
	}
	return checkCertificate(ctx, s, doc, color, reports)
}

// checkCertificate does the work of Store.Certificate with reports that the caller has already
// read.
func checkCertificate(ctx context.Context, s *Store, doc Doc, color sdk.Color, reports []sdk.Report) (*Certificate, error) {
	if doc.StageOf(color) != sdk.Out {
		return nil, nil
	}
	c, err := lastCertificate(ctx, s, doc.Name, color)
	if err != nil || c == nil {
		return nil, err
	}
	if in, err := wasColorReopened(ctx, s, doc, c); err != nil || in {
		return nil, err // the colour was in since then: the certificate is outdated
	}
	if c.Revoked == nil {
		why := revocationReasons(c, doc.Channel, reports)
		if len(why) == 0 {
			return c, nil
		}
		c.Revoked = &Revocation{At: time.Now().UTC().Truncate(time.Millisecond), Why: why}
		c.Drained = false
		if err := saveCertificate(ctx, s, c); err != nil {
			s.settings.Warn(doc.Name, message.OfError(err))
		}
		s.settings.emit(Revoked{Certificate: c})
	}
	return c, newRevokedError(doc.Name, color, c.Revoked.Why)
}

// lastCertificate reads the last certificate of a colour, valid or not.
func lastCertificate(ctx context.Context, s *Store, channel string, color sdk.Color) (*Certificate, error) {
	text, err := s.Documents().Load(ctx, certificateID(channel, color))
	if err != nil || text == "" {
		return nil, err
	}
	stored := storedCertificate{Certificate: &Certificate{}}
	if err = json.Unmarshal([]byte(text), &stored); err == nil && stored.Pages != nil {
		var content []byte
		if content, err = s.Documents().ReadPages(ctx, certificateID(channel, color), *stored.Pages); err != nil || content == nil {
			return nil, err
		}
		err = json.Unmarshal(content, &stored)
	}
	if err != nil {
		return nil, textInvalidCertificate.NewError(channel, color, err)
	}
	return stored.certificate(), nil
}

// wasColorReopened reports whether the colour was in after the certificate was created.
func wasColorReopened(ctx context.Context, s *Store, doc Doc, c *Certificate) (bool, error) {
	entries, err := s.History(ctx, doc.Name)
	if err != nil {
		return false, err
	}
	for _, e := range entries {
		if e.Revision <= c.Revision || e.Revision > doc.Revision {
			continue
		}
		if ch, err := e.Channel(); err == nil && fleet.IsColorServing(ch, c.Color) {
			return true, nil
		}
	}
	return c.Revision > doc.Revision, nil
}

// revocationReasons returns the reasons to revoke a certificate: processes of the colour that have started
// work since, have work in flight, or run consumer groups or jobs again. A process that was
// restarted must not have started any work. For a withdrawn colour, only new work of a process that was
// certified as idle counts. RevocationReasons is pure and does not use a clock.
func revocationReasons(c *Certificate, ch *sdk.Channel, reports []sdk.Report) []fleet.Blocker {
	before := map[string]certificate.StartCounts{}
	for _, e := range c.Roster {
		if e.Abandoned {
			continue
		}
		was := certificate.StartCounts{Requests: e.Starts, WorkByKind: map[string]int64{}}
		for _, w := range e.Work {
			was.WorkByKind[w.Kind] += w.Starts
		}
		before[e.Boot] = was
	}
	reasons := fleet.SortBlockers(certificate.FindRevocationReasons(ch, c.Color, before, reports))
	if c.Deadline.IsZero() {
		return reasons
	}
	return slices.DeleteFunc(reasons, func(b fleet.Blocker) bool {
		_, wasIdle := before[b.Boot]
		return !wasIdle || b.Kind != certificate.KindStarted
	})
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
		if !pause.For(ctx, s.settings.PollInterval) {
			return nil
		}
	}
}

// ProcessCount returns the number of processes that a service must have after the deployment.
func ProcessCount(c *Certificate, service string) int {
	if n, ok := c.Processes[service]; ok {
		return n
	}
	return countCertifiedProcesses(c)[service]
}

// countCertifiedProcesses returns the number of processes of the colour by service. External instances
// count, and their guards do not.
func countCertifiedProcesses(c *Certificate) map[string]int {
	count := map[string]int{}
	for _, e := range c.Roster {
		if e.Own && e.Version != sdk.Guarded {
			count[e.Service]++
		}
	}
	return count
}

// certifiedBootIDs returns the boot ids of the colour's own processes. It returns an empty map if c is nil.
func certifiedBootIDs(c *Certificate) map[string]bool {
	own := map[string]bool{}
	if c == nil {
		return own
	}
	for _, e := range c.Roster {
		own[e.Boot] = e.Own
	}
	return own
}
