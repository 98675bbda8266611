package store

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Blockers of a deployment. See [HoldKind].
const (
	Outdated HoldKind = "outdated" // does not report the version that it must have
	Cold     HoldKind = "cold"     // has not been up for long enough
)

// Deployment has the conditions that the processes of a colour must meet before the colour is
// opened.
type Deployment struct {
	// Services lists the services that get new code. All their processes must have started after
	// the colour was certified; otherwise a deployment that still runs would look complete. If
	// Services is empty, no process has to restart.
	Services []string
	// Version is the version that the processes of Services must report, or all processes if
	// Services is empty. If Version is "", the processes of each service must report the same
	// version.
	Version string
	// Like is a colour that must have the same versions. [sdk.Neutral] means that there is none.
	Like sdk.Color
	// Warm is the time that each process must be up.
	Warm time.Duration
}

// WaitDeployed waits until every service of the channel has enough processes of the colour, and
// all of them have converged, have the right version and are warm. The certificate sets the
// number of processes, unless [WithReplicas] sets another one.
func (s *Store) WaitDeployed(ctx context.Context, channel string, color sdk.Color, d Deployment) (Doc, error) {
	r, err := s.beginOperation(ctx, channel)
	if err != nil {
		return Doc{}, err
	}
	cert, err := r.Certificate(ctx, channel, color)
	if err != nil {
		return r.doc, err
	}
	if cert != nil && cert.Drained {
		r.excuseCertified(ctx, cert.own())
	}
	return r.doc, r.await(ctx, "new code on "+color.String(), r.cfg.timeout, func(ro *roster) []Hold {
		return append(holdsOf(ro.Unconverged(r.doc.followed(), r.need)), r.deploymentBlockers(ro, color, d, cert)...)
	})
}

// describeShortage describes how many processes of a service are not back, or returns "" if there
// are enough. guarded is the number of processes that represent external instances. A deployment
// does not restart them.
func (r *operation) describeShortage(service string, color sdk.Color, cert *Certificate, count, guarded int) string {
	if n := r.need(service, color); count+guarded < n {
		return fmt.Sprintf("%d of %d processes", count+guarded, n)
	}
	if cert == nil || r.hasReplicas(service, color) || count >= cert.processes(service) {
		return ""
	}
	return fmt.Sprintf("%d of the %d processes that were certified are back; if fewer are enough, set replicas", count, cert.processes(service))
}

// excuseCertified lets processes of the certificate disappear. Another store may have created the
// certificate.
func (r *operation) excuseCertified(ctx context.Context, old map[string]bool) {
	r.observe(ctx, nil)
	r.withRoster(func(ro *roster) { ro.Excuse(func(id sdk.Identity) bool { return old[id.Boot] }) })
}

// own returns the boot ids of the colour's own processes. It returns an empty map if c is nil.
func (c *Certificate) own() map[string]bool {
	own := map[string]bool{}
	if c == nil {
		return own
	}
	for _, e := range c.Roster {
		own[e.Boot] = e.Own
	}
	return own
}

// deploymentBlockers returns the processes and services that block the end of a deployment. cert is
// the colour's certificate, or nil.
func (r *operation) deploymentBlockers(ro *roster, color sdk.Color, d Deployment, cert *Certificate) []Hold {
	old := cert.own()
	present, _ := ro.Present()
	versions := sdk.PerColor[map[string]string]{Blue: map[string]string{}, Green: map[string]string{}}
	count, guarded := map[string]int{}, map[string]int{}
	var holds []Hold
	for _, m := range present {
		id := m.Report.Identity
		if !r.doc.Has(id.Service) || id.Color == sdk.Neutral {
			continue
		}
		if id.Version == sdk.Guarded { // a deployment does not restart it, and the version of its instances is unknown
			if id.Color == color {
				guarded[id.Service]++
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
		count[id.Service]++
		up, renewed := m.Up(time.Now()), slices.Contains(d.Services, id.Service)
		switch {
		case renewed && old[id.Boot]:
			holds = append(holds, holdOf(id, Outdated, "has not been restarted yet"))
		case d.Version != "" && (renewed || len(d.Services) == 0) && id.Version != d.Version:
			holds = append(holds, holdOf(id, Outdated, fmt.Sprintf("is %q, not %q", id.Version, d.Version)))
		case known && id.Version != first:
			holds = append(holds, holdOf(id, Outdated, fmt.Sprintf("is %q, another process %q", id.Version, first)))
		case up < d.Warm:
			holds = append(holds, holdOf(id, Cold, fmt.Sprintf("up for %s of %s", up.Round(time.Second), d.Warm)))
		}
	}
	for _, svc := range r.doc.Services {
		if detail := r.describeShortage(svc, color, cert, count[svc], guarded[svc]); detail != "" {
			holds = append(holds, Hold{Kind: Short, Service: svc, Color: color, Detail: detail})
			continue
		}
		is, like := versions.Of(color)[svc], ""
		if d.Like != sdk.Neutral {
			like = versions.Of(d.Like)[svc]
		}
		if like != "" && is != like {
			holds = append(holds, Hold{Kind: Outdated, Service: svc, Color: color, Detail: fmt.Sprintf("is %q, %s is %q", is, d.Like, like)})
		}
	}
	return sortHolds(holds)
}
