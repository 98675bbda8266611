package record

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// maxDrainSummaries limits [Facts.Drains].
const maxDrainSummaries = 20

// Drain is the summary of a [store.Certificate].
type Drain struct {
	Color     sdk.Color `yaml:"color" json:"color"`
	At        time.Time `yaml:"at" json:"at"`
	By        string    `yaml:"by" json:"by"`
	Revision  int64     `yaml:"revision" json:"revision"`
	IsDrained bool      `yaml:"drained" json:"drained"`     // false: a wait was forced, or the certificate was revoked
	Processes int       `yaml:"processes" json:"processes"` // that have reported, callers included
	Dead      int       `yaml:"dead,omitempty" json:"dead,omitempty"`
	// RemainingWork is the result of [store.Certificate.RemainingWork].
	RemainingWork string `yaml:"remainingWork,omitempty" json:"remainingWork,omitempty"`
}

// addDrains records the certificates of a drain.
func (r *Record) addDrains(certificates []*store.Certificate) {
	drains := slices.Clip(r.Facts.Drains)
	for _, c := range certificates {
		drains = append(drains, Drain{c.Color, c.At, c.By, c.Revision, c.Drained, len(c.Roster), len(c.Dead), c.RemainingWork()})
	}
	r.Facts.Drains = drains[max(0, len(drains)-maxDrainSummaries):]
}

// RemainingWorkText says what the new code still does after an abort or a way back, and how to stop it. It returns ""
// in other states, and if there is no sign of such work.
func (r *Record) RemainingWorkText() string {
	var parts []string
	if r.hasUnstoppedCode() {
		parts = append(parts, "not all new code was stopped: "+r.Facts.Unstopped)
	}
	if text := r.describeWorkWithoutSDK(); text != "" {
		parts = append(parts, text)
	}
	return strings.Join(parts, "; ")
}

// hasUnstoppedCode reports whether an abort or a way back has ended while processes still worked with the new code.
func (r *Record) hasUnstoppedCode() bool {
	return r.Facts.Unstopped != "" && (r.State.Status == Aborted || r.State.Status == GivenUp)
}

func (r *Record) describeWorkWithoutSDK() string {
	if r.State.Status != Aborted || r.Code.Of(r.First()).Runs == OldCode {
		return ""
	}
	work := ""
	for _, d := range r.Facts.Drains {
		if d.Color == r.First() {
			work = d.RemainingWork
		}
	}
	if work == "" {
		return ""
	}
	return fmt.Sprintf("the new code on %s %s; to stop that, run: bluegreen %s %s", r.First(), work, Rollback, r.Channel)
}
