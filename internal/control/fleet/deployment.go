package fleet

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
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
	Proof            Proof
	// IsUnchanged selects the services that may have any version, unless another field names them. It may be nil.
	IsUnchanged func(service string) bool
	// DescribeShortage describes the missing processes of a service, or returns the zero message if there are
	// enough. proxies counts the processes that stand for unlisted instances.
	DescribeShortage func(service string, count, proxies int) message.Message
}

// DeploymentBlockers returns the processes and services that block the end of a deployment to the colour.
func (r *Roster) DeploymentBlockers(ch *sdk.Channel, color sdk.Color, d Deployment, now time.Time) []Blocker {
	versions := sdk.PerColor[map[string]string]{Blue: map[string]string{}, Green: map[string]string{}}
	count := map[string]int{}
	var staying []*Member
	var blockers []Blocker
	for _, m := range r.Processes() {
		id := m.Report.Identity
		if !ch.Has(id.Service) || id.Color == sdk.Neutral {
			continue
		}
		if _, isKnown := versions.Of(id.Color)[id.Service]; !isKnown && !m.Process().IsVersionHidden() {
			versions.Of(id.Color)[id.Service] = id.Version
		}
		if id.Color != color {
			continue
		}
		if !m.Report.Leaving {
			staying = append(staying, m)
		}
		if !m.Role.RunsCode() { // a deployment does not restart it
			continue
		}
		if !m.Report.Leaving {
			count[id.Service]++
		}
		if kind, detail := d.checkProcess(m, versions.Of(color)[id.Service], now); kind != "" {
			blockers = append(blockers, NewBlocker(id, kind, detail))
		}
	}
	withProxies := CountProcesses(staying)
	for _, svc := range ch.Services {
		if slices.Contains(d.RemovedServices, svc) || count[svc] == 0 && slices.Contains(d.OptionalServices, svc) {
			continue
		}
		of := sdk.Identity{Service: svc, Color: color}
		if detail := d.DescribeShortage(svc, count[svc], withProxies[ServiceColorKey(of)]-count[svc]); !detail.IsZero() {
			blockers = append(blockers, NewBlocker(of, KindShort, detail))
			continue
		}
		is, isShown := versions.Of(color)[svc]
		isHidden, like := !isShown && withProxies[ServiceColorKey(of)] > 0, ""
		if d.ColorToMatch != sdk.Neutral && d.checksVersionOf(svc) {
			like = versions.Of(d.ColorToMatch)[svc]
		}
		if like != "" && is != like && !isHidden {
			blockers = append(blockers, NewBlocker(of, KindOutdated, msgVersionDiffersFromOtherColor.New(is, message.Color(d.ColorToMatch), like)))
		}
	}
	return blockers
}

// checkProcess returns the kind of blocker that a process is, or "". first is the version of the first process of
// its service and colour.
func (d Deployment) checkProcess(m *Member, first string, now time.Time) (BlockerKind, message.Message) {
	id, up := m.Report.Identity, m.Uptime(now)
	isRenewed := slices.Contains(d.Services, id.Service)
	isChecked := d.checksVersionOf(id.Service) && !m.Process().IsVersionHidden()
	differsFrom := func(version string) bool { return isChecked && id.Version != version }
	isOld := d.OldBootIDs[id.Boot] || now.Add(-up).Before(d.StartedAfter)
	switch want := d.Versions[id.Service]; {
	case slices.Contains(d.RemovedServices, id.Service):
		return KindOutdated, msgServiceRemoved.New()
	case want != "" && differsFrom(want):
		return KindOutdated, msgWrongVersion.New(id.Version, want)
	case isRenewed && isOld && !d.Proof.Covers(m, want, now):
		return KindOutdated, MsgNotRestarted.New()
	case want == "" && d.Version != "" && (isRenewed || len(d.Services) == 0) && differsFrom(d.Version):
		return KindOutdated, msgWrongVersion.New(id.Version, d.Version)
	case differsFrom(first):
		return KindOutdated, MsgMixedVersions.New(id.Version, first)
	case up < d.MinUptime:
		return KindCold, MsgWarmingUp.New(up.Round(time.Second), d.MinUptime)
	}
	return "", message.Message{}
}

func (d Deployment) checksVersionOf(service string) bool {
	if d.IsUnchanged == nil || !d.IsUnchanged(service) {
		return true
	}
	return d.Versions[service] != "" || slices.Contains(d.Services, service)
}
