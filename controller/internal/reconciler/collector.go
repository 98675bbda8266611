package reconciler

import (
	"maps"
	"time"

	"github.com/bluegreen-go/bluegreen/controller/internal/decision"
)

const (
	// defaultCollect is the default of spec.collect.
	defaultCollect = 10 * time.Second
	// maxCollectRounds limits the wait for further changes, in multiples of spec.collect. Without it, one team's
	// frequent pushes would keep all releases from beginning.
	maxCollectRounds = 6
)

// collector waits until the templates have stopped changing. A GitOps tool applies one object
// after the other, and all of them belong into one release.
type collector struct {
	code                    decision.Code
	firstChange, lastChange time.Time
}

// isCollected takes the present versions of the templates, and reports whether a release may use them.
func (c *collector) isCollected(s decision.Situation, quiet time.Duration) bool {
	code := maps.Clone(s.Templates)
	for _, service := range s.Invalid {
		code[service] = ""
	}
	if c.lastChange.IsZero() || !maps.Equal(c.code, code) {
		if c.isOver(quiet) {
			c.firstChange = time.Now()
		}
		c.code, c.lastChange = code, time.Now()
	}
	return c.isOver(quiet)
}

func (c *collector) isOver(quiet time.Duration) bool {
	return time.Since(c.lastChange) >= quiet || time.Since(c.firstChange) >= maxCollectRounds*quiet
}

func (p *pass) collectTime() time.Duration {
	if c := p.object.Spec.Collect; c != nil {
		return c.Duration
	}
	return defaultCollect
}
