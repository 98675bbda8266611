package drain

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/certificate"
	"github.com/bluegreen-go/bluegreen/control/internal/documents"
	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/internal/message"
	"github.com/bluegreen-go/bluegreen/control/store/internal/model"
	"github.com/bluegreen-go/bluegreen/control/store/internal/storage"
	"github.com/bluegreen-go/bluegreen/internal/catalog"
	"github.com/bluegreen-go/bluegreen/internal/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// CertificatePrefix + channel + "." + colour is the name of the document with the last
// certificate of a colour.
const CertificatePrefix = catalog.Certificate

func certificateID(channel string, color sdk.Color) string {
	return CertificatePrefix + channel + "." + color.String()
}

// renderCertificate returns the document of a certificate. It stores a large one in pages first.
func renderCertificate(ctx context.Context, s *storage.Client, c *model.Certificate) ([]byte, error) {
	stored := toStored(c)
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
	// Earlier versions ignore a certificate with this revision. They would revoke one that lacks processes.
	head := &model.Certificate{Channel: c.Channel, Color: c.Color, Revision: math.MaxInt64, At: c.At, By: c.By, Processes: stored.Processes}
	text, err = json.Marshal(storedCertificate{Certificate: head, Pages: &pages})
	return documents.EscapeJSON(text), err
}

func saveCertificate(ctx context.Context, s *storage.Client, c *model.Certificate) error {
	text, err := renderCertificate(ctx, s, c)
	if err == nil {
		err = s.Documents().Edit(ctx, certificateID(c.Channel, c.Color), func(string) (string, error) { return string(text), nil })
	}
	if err != nil {
		return textCertificateUnwritten.NewError(c.Channel, c.Color, err)
	}
	return nil
}

// ValidCertificate returns the valid certificate of a colour that is out, or nil if there is none.
// store.Store.Certificate has the details.
func ValidCertificate(ctx context.Context, s *storage.Client, channel string, color sdk.Color) (*model.Certificate, error) {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return nil, err
	}
	reports, err := s.ChannelReports(ctx, doc.Channel)
	if err != nil && len(reports) == 0 {
		return nil, err
	}
	return CheckCertificate(ctx, s, doc, color, reports)
}

// CheckCertificate does the work of store.Store.Certificate with reports that the caller has already
// read.
func CheckCertificate(ctx context.Context, s *storage.Client, doc model.Doc, color sdk.Color, reports []sdk.Report) (*model.Certificate, error) {
	if doc.StageOf(color) != sdk.Out {
		return nil, nil
	}
	c, err := LastCertificate(ctx, s, doc.Name, color)
	if err != nil || c == nil {
		return nil, err
	}
	if in, err := wasColorReopened(ctx, s, doc, c); err != nil || in {
		return nil, err // the colour was in since then: the certificate is outdated
	}
	if c.Revoked == nil {
		why := RevocationReasons(c, doc.Channel, reports)
		if len(why) == 0 {
			return c, nil
		}
		c.Revoked = &model.Revocation{At: time.Now().UTC().Truncate(time.Millisecond), Why: why}
		c.Drained = false
		if err := saveCertificate(ctx, s, c); err != nil {
			s.Settings.Warn(doc.Name, message.OfError(err))
		}
		s.Settings.Emit(model.Revoked{Certificate: c})
	}
	return c, model.NewRevokedError(doc.Name, color, c.Revoked.Why)
}

// LastCertificate reads the last certificate of a colour, valid or not.
func LastCertificate(ctx context.Context, s *storage.Client, channel string, color sdk.Color) (*model.Certificate, error) {
	text, err := s.Documents().Load(ctx, certificateID(channel, color))
	if err != nil || text == "" {
		return nil, err
	}
	stored := storedCertificate{Certificate: &model.Certificate{}}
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
func wasColorReopened(ctx context.Context, s *storage.Client, doc model.Doc, c *model.Certificate) (bool, error) {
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

// RevocationReasons returns the reasons to revoke a certificate: processes of the colour that have
// started work since, have work in flight, or run consumer groups or jobs again.
// store.RevocationReasons has the details.
func RevocationReasons(c *model.Certificate, ch *sdk.Channel, reports []sdk.Report) []fleet.Blocker {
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

// Watch checks the certificate of a colour at each poll interval. store.Store.Watch has the
// details.
func Watch(ctx context.Context, s *storage.Client, channel string, color sdk.Color) error {
	for {
		c, err := ValidCertificate(ctx, s, channel, color)
		switch {
		case errors.Is(err, model.ErrRevoked), errors.Is(err, model.ErrNotFound):
			return err
		case err == nil && c == nil:
			return fmt.Errorf("channel %s: %s: %w", channel, color, model.ErrNotDrained)
		}
		if !pause.For(ctx, s.Settings.PollInterval) {
			return nil
		}
	}
}

// ProcessCount returns the number of processes that a service must have after the deployment.
func ProcessCount(c *model.Certificate, service string) int {
	if n, ok := c.Processes[service]; ok {
		return n
	}
	return countCertifiedProcesses(c)[service]
}

// countCertifiedProcesses returns the number of processes of the colour by service. External instances
// count, and their guards do not.
func countCertifiedProcesses(c *model.Certificate) map[string]int {
	count := map[string]int{}
	for _, e := range c.Roster {
		if e.Own && e.Version != sdk.Guarded {
			count[e.Service]++
		}
	}
	return count
}

// CertifiedBootIDs returns the boot ids of the colour's own processes. It returns an empty map if c is nil.
func CertifiedBootIDs(c *model.Certificate) map[string]bool {
	own := map[string]bool{}
	if c == nil {
		return own
	}
	for _, e := range c.Roster {
		own[e.Boot] = e.Own
	}
	return own
}
