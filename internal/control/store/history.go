package store

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Renewed reports whether the stable colour, which keeps the old code during a release, has new
// code too. If so, a return to the stable colour does not bring back the old code.
//
// The result is true if the stable colour was out and is in again while the other colour stayed
// in, and if none of the processes that were certified then still reports.
func (s *Store) Renewed(ctx context.Context, channel string) (renewed bool, err error) {
	entries, err := s.History(ctx, channel)
	out, stable := false, sdk.Neutral
	for _, e := range entries {
		ch, parseErr := e.Channel()
		if parseErr != nil {
			continue // a document of a newer version
		}
		stable = ch.Gray().Other()
		switch {
		case !ch.IsActive(), ch.Stage.Of(ch.Gray()) == sdk.Out:
			out, renewed = false, false
		case ch.Stage.Of(stable) == sdk.Out:
			out = true
		default:
			renewed = out
		}
	}
	if err != nil || !renewed {
		return false, err
	}
	cert, err := lastCertificate(ctx, s, channel, stable)
	if err != nil || cert == nil {
		return renewed, err
	}
	old := certifiedBootIDs(cert)
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return false, err
	}
	reports, err := s.ChannelReports(ctx, doc.Channel)
	return !slices.ContainsFunc(fleet.ListProcesses(reports), func(m *fleet.Member) bool { return old[m.Report.Identity.Boot] }), err
}

// Lifted returns when a colour was last released from zero, as far as the history shows.
func (s *Store) Lifted(ctx context.Context, channel string) (at time.Time, err error) {
	entries, err := s.History(ctx, channel)
	if err != nil {
		return at, err
	}
	// A publish writes the history after the document, so the history may lack the newest revision.
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return at, err
	}
	entries = append(entries, documents.Entry{At: doc.Publish.At, Document: doc.Text})
	isAtZero := false
	for _, e := range entries {
		ch, parseErr := e.Channel()
		if parseErr != nil {
			continue // a document of a newer version
		}
		if isAtZero && ch.Zero == nil {
			at = e.At
		}
		isAtZero = ch.Zero != nil
	}
	return at, err
}

// readManualProgress sets First and IsSecondRestarted. A release by hand has no record of its code, so
// they come from the history and the certificates.
func (st *Status) readManualProgress(ctx context.Context, s *Store) error {
	entries, err := s.History(ctx, st.Channel.Name)
	if err != nil {
		return err
	}
	var drained []sdk.Color // newest first
	for _, e := range slices.Backward(entries) {
		ch, err := e.Channel()
		if err != nil || !ch.IsActive() {
			break
		}
		for _, c := range sdk.Colors {
			if ch.Stage.Of(c) == sdk.Out {
				drained = append(drained, c)
			}
		}
	}
	if st.Channel.Release.Stable != sdk.Neutral {
		st.First = st.Channel.Gray()
	} else if len(drained) > 0 {
		st.First = drained[len(drained)-1]
	}
	if len(drained) == 0 || drained[0] == st.First {
		return nil
	}
	cert, err := lastCertificate(ctx, s, st.Channel.Name, drained[0])
	if err != nil || cert == nil {
		return err
	}
	old, left := certifiedBootIDs(cert), maps.Clone(cert.Processes)
	for _, p := range st.Processes {
		if p.Color == cert.Color && p.Role.RunsCode() {
			st.IsSecondRestarted = st.IsSecondRestarted || !old[p.Boot]
			delete(left, p.Service)
		}
	}
	st.IsSecondRestarted = st.IsSecondRestarted || len(left) > 0
	return nil
}
