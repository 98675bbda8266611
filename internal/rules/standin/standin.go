// Package standin decides when a colour takes the consumer groups and jobs of the other colour,
// because that one has died. Calls do the same at once, by the instances in the registry. Messages
// and jobs wait longer: a list of members is also empty for a while after its server has restarted.
// Whether the rules allow a stand-in at all is decided by Rules.AllowsStandIn of package sdk.
package standin

import "time"

const (
	// MinVacancyDuration is how long work must have had no process. It is longer than the 30 s between two
	// heartbeats of a RocketMQ client.
	MinVacancyDuration = 45 * time.Second
	// CheckInterval is the time between two reads of the members.
	CheckInterval = 10 * time.Second
)

// Vacancy measures how long work has had no process. The zero Vacancy means that it has one.
type Vacancy struct {
	vacantSince  time.Time
	needsStandIn bool
}

// Observe records a read of the members and reports whether the process must stand in. A read that
// has failed starts the measurement again, but does not end a stand-in.
func (v *Vacancy) Observe(now time.Time, isVacant bool, err error) bool {
	switch {
	case err != nil:
		v.vacantSince = time.Time{}
	case !isVacant:
		*v = Vacancy{}
	case v.vacantSince.IsZero():
		v.vacantSince = now
	case now.Sub(v.vacantSince) >= MinVacancyDuration:
		v.needsStandIn = true
	}
	return v.needsStandIn
}
