package fleet

import (
	"slices"
	"time"
)

// Proof says which processes have the code of a deployment without a restart. The zero value covers none.
type Proof struct {
	// ByVersion lists the services whose version names one build.
	ByVersion []string
	// ByAge lists the services that must get the code with which the colour's processes started until UntouchedUntil.
	ByAge          []string
	UntouchedUntil time.Time
}

// Covers reports whether a process certainly has the wanted code. version is that of the code; "" if it is unknown.
func (p Proof) Covers(m *Member, version string, now time.Time) bool {
	id := m.Report.Identity
	switch {
	case version != "" && id.Version != version:
		return false
	case version != "" && slices.Contains(p.ByVersion, id.Service):
		return true
	}
	return slices.Contains(p.ByAge, id.Service) && now.Add(-m.Uptime(now)).Before(p.UntouchedUntil)
}
