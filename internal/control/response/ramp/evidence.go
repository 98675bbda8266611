package ramp

// A small share protects the users of a busy service, so the ramp waits for its requests. A quiet service fails about
// the same few requests until its verdict at any share, so the release waits for it at the full load.

const (
	// MinorPart is the part of the busiest work's requests below which no hold of the ramp waits for other work.
	MinorPart = 0.1
	// leadingPart is the part from which work is about as busy as the busiest.
	leadingPart = 0.8
	// maxUnprovenRate is the number of requests a second that other new code may get without a verdict.
	maxUnprovenRate = 4
)

const (
	// QuietRequests is the number of requests that a quiet service must serve before the old code goes. Code that fails
	// a fifth of its requests serves that many without a failure in about 1 of 100 releases.
	QuietRequests = 20
	// QuietRate is the number of requests a second of the quietest service that a release waits for.
	QuietRate = 0.1
	// MinMeasuredRate is how low a measurement of [QuietRate] may be by chance.
	MinMeasuredRate = QuietRate * 2 / 3
)

// Work describes the calls, one subscription or one job of a changed service.
type Work struct {
	// Rate is the number of requests a second on both colours together.
	Rate float64
	// OfBusiest is its part of the requests of the busiest work in the channel. OfBusiestChanged is the same among
	// the changed services.
	OfBusiest, OfBusiestChanged float64
}

// SetsPace reports whether an automatic hold waits for the work. The new code has part of all requests in the hold,
// and nextPart after it.
func (w Work) SetsPace(part, nextPart float64) bool {
	if w.OfBusiestChanged < MinorPart {
		return false
	}
	return part == 1 || w.OfBusiest >= leadingPart || w.Rate*nextPart >= maxUnprovenRate
}

// Evidence is what a release has shown of one version of a service.
type Evidence struct {
	IsHealthy bool  `yaml:"healthy,omitempty"`
	Requests  int64 `yaml:"requests,omitempty"`
}
