package store

import (
	"context"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/internal/jitter"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// leastJitter stands for no random delay in a channel's document, because 0 there means that the
// settings for all processes apply.
const leastJitter = sdk.Duration(time.Millisecond)

// adviseJitter returns the upper limit of the random delay before the writes that each step of a
// release causes. It depends on the number of processes and registry records that are written. It
// returns 0 if an operator has set the limit for all processes.
func (r *operation) adviseJitter(ctx context.Context) (sdk.Duration, error) {
	ix, err := r.Index(ctx)
	if err != nil || ix.Settings.JitterMax != nil {
		return 0, err
	}
	writers := 0
	r.roster.With(func(ro *roster.Roster) {
		present, _ := ro.Present()
		writers = max(len(present), ro.Records)
	})
	return max(leastJitter, sdk.Duration(AdviseJitter(writers))), nil
}

// AdviseJitter returns the upper limit of the random delay that spreads the writes of this number
// of processes or records, so that the registry can handle them. Each release uses it, unless its
// plan or the settings for all processes have another limit.
func AdviseJitter(writers int) time.Duration {
	return jitter.Advise(writers, jitter.WritesPerSecond)
}
