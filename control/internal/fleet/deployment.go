package fleet

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Blockers of a deployment.
const (
	KindOutdated BlockerKind = "outdated" // does not report the version that it must have
	KindCold     BlockerKind = "cold"     // has not been up for long enough
)

// Deployment has the conditions for the end of a deployment. See store.Deployment.
type Deployment struct {
	Services         []string
	Version          string
	ColorToMatch     sdk.Color
	MinUptime        time.Duration
	Versions         map[string]string
	RemovedServices  []string
	OptionalServices []string
	StartedAfter     time.Time
	OldBootIDs       map[string]bool // boot ids of the processes from before the deployment
	// DescribeShortage describes the missing processes of a service, or returns the zero message if there are
	// enough.
	DescribeShortage func(service string, count, external int) message.Message
}

// DeploymentBlockers returns the processes and services that block the end of a deployment to the colour.
func (r *Roster) DeploymentBlockers(ch *sdk.Channel, color sdk.Color, d Deployment, now time.Time) []Blocker {
	present, _ := r.PresentAndMissing()
	versions := sdk.PerColor[map[string]string]{Blue: map[string]string{}, Green: map[string]string{}}
	count, external := map[string]int{}, map[string]int{}
	var blockers []Blocker
	for _, m := range present {
		id := m.Report.Identity
		if !ch.Has(id.Service) || id.Color == sdk.Neutral {
			continue
		}
		if id.Version == sdk.Guarded { // a deployment does not restart it, and the version of its instances is unknown
			if id.Color == color {
				external[id.Service]++
			}
			continue
		}
		first, known := versions.Of(id.Color)[id.Service]
		if !known {
			versions.Of(id.Color)[id.Service] = id.Version
		}
		if id.Color != color {
			continue
		}
		if !m.Report.Leaving {
			count[id.Service]++
		}
		up, renewed := m.Uptime(now), slices.Contains(d.Services, id.Service)
		switch want := d.Versions[id.Service]; {
		case slices.Contains(d.RemovedServices, id.Service):
			blockers = append(blockers, NewBlocker(id, KindOutdated, msgServiceRemoved.New()))
		case want != "" && id.Version != want:
			blockers = append(blockers, NewBlocker(id, KindOutdated, msgWrongVersion.New(id.Version, want)))
		case renewed && (d.OldBootIDs[id.Boot] || now.Add(-up).Before(d.StartedAfter)):
			blockers = append(blockers, NewBlocker(id, KindOutdated, MsgNotRestarted.New()))
		case want == "" && d.Version != "" && (renewed || len(d.Services) == 0) && id.Version != d.Version:
			blockers = append(blockers, NewBlocker(id, KindOutdated, msgWrongVersion.New(id.Version, d.Version)))
		case known && id.Version != first:
			blockers = append(blockers, NewBlocker(id, KindOutdated, MsgMixedVersions.New(id.Version, first)))
		case up < d.MinUptime:
			blockers = append(blockers, NewBlocker(id, KindCold, MsgWarmingUp.New(up.Round(time.Second), d.MinUptime)))
		}
	}
	for _, svc := range ch.Services {
		if slices.Contains(d.RemovedServices, svc) || count[svc] == 0 && slices.Contains(d.OptionalServices, svc) {
			continue
		}
		if detail := d.DescribeShortage(svc, count[svc], external[svc]); !detail.IsZero() {
			blockers = append(blockers, NewBlocker(sdk.Identity{Service: svc, Color: color}, KindShort, detail))
			continue
		}
		is, like := versions.Of(color)[svc], ""
		if d.ColorToMatch != sdk.Neutral {
			like = versions.Of(d.ColorToMatch)[svc]
		}
		if like != "" && is != like {
			blockers = append(blockers, NewBlocker(sdk.Identity{Service: svc, Color: color}, KindOutdated, msgVersionDiffersFromOtherColor.New(is, message.Color(d.ColorToMatch), like)))
		}
	}
	return blockers
}
