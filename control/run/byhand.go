package run

import (
	"context"
	"fmt"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// IsByHand reports whether a release without a plan runs in the channel. rec is the last release
// with a plan, or nil.
func IsByHand(rec *Record, ch *sdk.Channel) bool {
	return ch.IsActive() && (rec == nil || rec.State.Over())
}

// ColorToAbort returns the colour that has the new code in a release by hand. The error wraps
// [ErrIllegal] if that is not clear, or if the other colour cannot serve with the old code.
func ColorToAbort(st *store.Status) (sdk.Color, error) {
	name, color, old := st.Channel.Name, st.First, st.First.Other()
	why := ""
	switch {
	case color == sdk.Neutral:
		why = fmt.Sprintf("it is unknown which colour has new code; run \"bluegreen abort %s blue\" or \"bluegreen abort %[1]s green\"", name)
	case st.IsSecondRestarted:
		why = fmt.Sprintf("%s was deployed too, and no plan says how to deploy; run \"bluegreen abort %s %[1]s\", deploy the old code there, then run \"bluegreen open %[2]s %[1]s\" and \"bluegreen abort %[2]s %[3]s\"", old, name, color)
	case len(lostServices(st, old)) > 0:
		why = fmt.Sprintf("%s has no process with the old code of %s; start one first", old, strings.Join(lostServices(st, old), ", "))
	default:
		return color, nil
	}
	return sdk.Neutral, fmt.Errorf("manual release of %s: %w: %s", name, ErrIllegal, why)
}

// AbortByHand takes all traffic from the result of [ColorToAbort], and returns its certificate. If the
// other colour is drained already, it is opened first.
func (r *Runner) AbortByHand(ctx context.Context, ch *sdk.Channel, color sdk.Color) (*store.Certificate, error) {
	s := r.store.With(store.WithCourse(store.Course{IsWaived: func(_ string, c sdk.Color) bool { return c == color }}))
	if ch.StageOf(color.Other()) == sdk.Out {
		if _, err := s.OpenDeployed(ctx, ch.Name, color.Other(), store.Deployment{IsUnchanged: true}); err != nil {
			return nil, err
		}
	}
	return s.Abort(ctx, ch.Name, color, false)
}
