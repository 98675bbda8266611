package releases

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

// readRelease returns the last release with a plan. During a release by hand, it returns the status
// of the channel instead.
func readRelease(ctx context.Context, s *store.Store, channel string) (rec *record.Record, manual *store.Status, err error) {
	rec, err = release.NewRunner(s).Get(ctx, channel)
	if err == nil && rec.State.Over() || errors.Is(err, record.ErrNoRelease) {
		if doc, err := s.Document(ctx, channel); err == nil && record.IsByHand(rec, doc.Channel) {
			manual, err = s.Status(ctx, channel)
			return nil, manual, err
		}
	}
	return rec, nil, err
}

// abortByHand takes all traffic from the new code of a release by hand.
func abortByHand(ctx context.Context, out *printer.Printer, releases *release.Runner, st *store.Status) error {
	color, err := record.ColorToAbort(st)
	if err != nil {
		return err
	}
	cert, err := releases.AbortByHand(ctx, st.Channel, color)
	if err != nil {
		return err
	}
	if work := cert.RemainingWork(); work != "" {
		out.Logf("warning: the new code on %s %s; to stop that, deploy the old code there\n", color, work)
	}
	return out.PrintCertificate(cert)
}

// printManualRelease prints a release by hand. It returns an error, because only an operator can continue.
func printManualRelease(out *printer.Printer, st *store.Status) error {
	possible := record.Possible(nil, st)
	err := fmt.Errorf("channel %s: %w: a manual release is in progress; \"bluegreen get %[1]s\" shows it", st.Channel.Name, exit.ErrNeedsOperator)
	if out.IsStructured() {
		return cmp.Or(out.Encode(map[string]any{"channel": st.Channel.Name, "byHand": true, "possible": possible}), err)
	}
	out.Printf("%s\n", printer.ChannelSummary(st.Channel))
	if len(possible) > 0 {
		out.Printf("possible commands: %s\n", printer.FormatCommandList(possible))
	}
	return err
}
