package cluster

import (
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/bluegreen-go/bluegreen/controller/internal/decision"
	"github.com/bluegreen-go/bluegreen/controller/internal/pods"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Shortage says why a Deployment does not have its pods.
type Shortage struct {
	Text message.Message
	// Service is set by [View.Shortages] if the Deployment is up to date, and only lacks pods.
	Service string
	// IsStuck means that the pods will probably not come without a change.
	IsStuck bool
	// IsDegraded means that some pods serve, and others have the same code and are broken.
	IsDegraded bool
}

// Shortage returns nil if the Deployment has the number of pods, and all have been ready for the
// given time. If version is not "", all pods must have it.
func (d *Deployment) Shortage(want int32, version string, readyFor time.Duration) *Shortage {
	var ready, outdated int32
	var worst *pods.Pod
	for i, p := range d.Pods {
		switch {
		case p.IsTerminating:
		case version != "" && p.Version != version:
			outdated++
		case p.IsReady:
			if p.ReadyFor >= readyFor {
				ready++
			}
		case worst == nil || p.IsStuck && !worst.IsStuck:
			worst = &d.Pods[i]
		}
	}
	if ready >= want && outdated == 0 {
		return nil
	}
	s := &Shortage{Text: textTooFew.New(d.Name, ready, want)}
	refusal := slices.IndexFunc(d.Status.Conditions, func(c appsv1.DeploymentCondition) bool {
		return c.Type == appsv1.DeploymentReplicaFailure && c.Status == corev1.ConditionTrue
	})
	switch {
	case worst != nil:
		s.Text, s.IsStuck, s.IsDegraded = textOneIsUnready.New(s.Text, worst.Name, worst.Problem), worst.IsStuck, worst.IsBroken && ready > 0 && outdated == 0
	case refusal >= 0 && d.Status.ObservedGeneration >= d.Generation: // by a quota or by Pod Security
		s.Text, s.IsStuck = message.Because.New(s.Text, d.Status.Conditions[refusal].Message), true
	case outdated > 0:
		s.Text = textOutdated.New(s.Text, outdated)
	}
	return s
}

// Shortages returns the services of a colour that lack pods. If code is not nil, the colour must
// have exactly that code, and no restart of a container may change it.
func (v *View) Shortages(color sdk.Color, code decision.Code, scale Scale) (all []Shortage) {
	for _, s := range v.SortedServices() {
		d := s.Colors.Of(color)
		switch {
		case d == nil || s.IsAdopting():
		case code != nil && code[s.Name] != d.Version():
			all = append(all, Shortage{Text: textNotUpdated.New(d.Name)})
		default:
			shortage := d.Shortage(s.Replicas(scale).Of(color), d.Version(), 0)
			if shortage == nil && code != nil {
				shortage = d.pinningShortage()
			}
			if shortage != nil {
				shortage.Service = s.Name
				all = append(all, *shortage)
			}
		}
	}
	for service := range code {
		if s := v.Services[service]; s == nil || s.Colors.Of(color) == nil {
			all = append(all, Shortage{Text: textNoDeployment.New(message.Color(color), service)})
		}
	}
	return all
}

// IsDown reports whether the Deployment has broken pods, and none that serves. d may be nil.
func (d *Deployment) IsDown() bool {
	return d.CountPods(func(p pods.Pod) bool { return p.IsBroken && !p.IsTerminating }) > 0 &&
		d.CountPods(func(p pods.Pod) bool { return p.IsReady && !p.IsBroken }) == 0
}

// HasOutdatedPods reports whether a colour still has pods of another version. d may be nil.
func (d *Deployment) HasOutdatedPods() bool {
	return d.CountPods(func(p pods.Pod) bool { return !p.IsTerminating && p.Version != d.Version() }) > 0
}

// Inventory returns what Kubernetes knows about the processes of the channel. Each started pod must
// report, and a process is dead only if its pod is gone or has seen it exit.
func (v *View) Inventory() store.Inventory {
	inv := store.Inventory{Replicas: map[string]int{}, Alive: map[string][]string{}}
	for _, s := range v.Services {
		for _, color := range sdk.Colors {
			var started, wanted int32
			if d := s.Colors.Of(color); d != nil {
				wanted = d.Replicas()
				for _, p := range d.Pods {
					if p.IsStarted && !p.IsTerminating {
						started++
					}
				}
			}
			inv.Replicas[s.Name+"/"+color.String()] = int(min(max(started, 1), wanted))
		}
		inv.Alive[s.Name] = s.podHostNames(func(p pods.Pod) bool { return p.MayRun })
	}
	return inv
}

// podHostNames returns the host names of the matching pods.
func (s *Service) podHostNames(matches func(pods.Pod) bool) (hosts []string) {
	for _, d := range s.deployments() {
		for _, p := range d.Pods {
			if matches(p) {
				hosts = append(hosts, p.Host)
			}
		}
	}
	return hosts
}

// isReportOf reports whether the process of a report runs in the pod. A process without the SDK is known only by its address.
func isReportOf(r *sdk.Report, p pods.Pod) bool {
	if r.Identity.Version == sdk.Guarded {
		return r.Identity.Host == p.IP
	}
	return r.Identity.Host == p.Host
}

// HasPod reports whether the template or a colour has a matching pod.
func (s *Service) HasPod(matches func(pods.Pod) bool) bool {
	return slices.ContainsFunc(s.deployments(), func(d *Deployment) bool { return slices.ContainsFunc(d.Pods, matches) })
}

// CheckOwnership returns an error if a process of the service runs outside of its Deployments. The
// channel would control that process although it may belong to another team.
func (s *Service) CheckOwnership(reports []sdk.Report) error {
	for i := range reports {
		id := reports[i].Identity
		mayRunIt := func(p pods.Pod) bool { // an instance may register before the status of its pod has the address
			return isReportOf(&reports[i], p) || id.Version == sdk.Guarded && p.IP == "" && p.MayRun
		}
		if id.Service == s.Name && id.Lane == "" && !reports[i].Leaving && !s.HasPod(mayRunIt) {
			return fmt.Errorf("service %s also runs on host %s, which is not a pod of Deployment %s; stop that process, or rename the service", s.Name, id.Host, s.TemplateName)
		}
	}
	return nil
}

// Unreported describes the ready pods of a colour whose process does not report as the service, or is
// not accepted by the function.
func (s *Service) Unreported(color sdk.Color, reports []sdk.Report, accepts func(*sdk.Report) bool) (all []Shortage) {
	d := s.Colors.Of(color)
	if d == nil {
		return nil
	}
	for _, p := range d.Pods {
		i := slices.IndexFunc(reports, func(r sdk.Report) bool {
			return isReportOf(&r, p) && r.Identity.Service == s.Name && r.Identity.Color == color && !r.Leaving
		})
		switch {
		case !p.IsReady:
		case i < 0:
			all = append(all, Shortage{Text: textNoReport.New(p.Name, s.Name, v1alpha1.AnnotationService)})
		case !accepts(&reports[i]):
			all = append(all, Shortage{Text: textNotConverged.New(p.Name)})
		}
	}
	return all
}

// AreAllReportsMissing reports whether the colours have ready pods, and none of them has a report.
func (v *View) AreAllReportsMissing(reports []sdk.Report) bool {
	hasReadyPod := false
	for _, s := range v.Services {
		hasReadyPod = hasReadyPod || s.HasPod(func(p pods.Pod) bool { return p.IsReady })
		for i := range reports {
			if s.HasPod(func(p pods.Pod) bool { return p.IsReady && isReportOf(&reports[i], p) }) {
				return false
			}
		}
	}
	return hasReadyPod
}
