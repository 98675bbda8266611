package cluster

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/decision"
	"github.com/bluegreen-go/bluegreen/controller/internal/pods"
	"github.com/bluegreen-go/bluegreen/controller/internal/selection"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The entries that the controller adds to status.disruptedPods have a time in the future. That tells
// them from the entries of evictions. Kubernetes drops an entry two minutes after its time.
const (
	exclusionLead    = 90 * time.Second
	exclusionRenewal = 45 * time.Second // an entry with less lead is renewed
	maxClockSkew     = 10 * time.Second
	// maxExclusions leaves room for evictions, which the API server refuses above 2,000 entries.
	maxExclusions = 1500
)

// LimitBudgets makes each disruption budget allow only as many evictions as each colour in use can bear.
// traffic is the present split of the requests.
//
// A budget for each colour is not possible: Kubernetes evicts no pod that has two budgets. The spec of
// the user's budget belongs to Git. So LimitBudgets lists surplus pods in status.disruptedPods, and
// Kubernetes does not count them as healthy.
func (s *Scope) LimitBudgets(ctx context.Context, v *View, traffic decision.Capacity) error {
	var errs []error
	for i := range v.budgets {
		if next := v.limitBudget(&v.budgets[i], traffic, time.Now()); !equality.Semantic.DeepEqual(next.Status, v.budgets[i].Status) {
			if err := s.Client.Status().Update(ctx, next); !apierrors.IsConflict(err) { // the next pass has the newer status
				errs = append(errs, wrapWriteError("change the status of", next, client.IgnoreNotFound(err)))
			}
		}
	}
	return errors.Join(errs...)
}

// limitBudget returns a copy of the budget with the status that it should have.
func (v *View) limitBudget(budget *policyv1.PodDisruptionBudget, traffic decision.Capacity, now time.Time) *policyv1.PodDisruptionBudget {
	next := budget.DeepCopy()
	services := slices.DeleteFunc(v.SortedServices(), func(s *Service) bool { return !s.isSelectedBy(budget) })
	if len(services) == 0 {
		return next
	}
	disrupted := map[string]metav1.Time{}
	maps.Copy(disrupted, budget.Status.DisruptedPods)
	candidates := exclusionCandidates(services, traffic)
	maps.DeleteFunc(disrupted, func(pod string, at metav1.Time) bool {
		return at.Sub(now) > maxClockSkew && slices.Contains(candidates, pod)
	})
	candidates = slices.DeleteFunc(candidates, func(pod string) bool { return !disrupted[pod].Time.IsZero() })

	allowed, healthy := v.allowedEvictions(budget, services, disrupted)
	surplus := max(0, int(healthy-budget.Status.DesiredHealthy-allowed))
	for _, pod := range candidates[:min(surplus, len(candidates), maxExclusions)] {
		if disrupted[pod] = budget.Status.DisruptedPods[pod]; disrupted[pod].Sub(now) < exclusionRenewal {
			disrupted[pod] = metav1.NewTime(now.Add(exclusionLead))
		}
	}
	next.Status.DisruptedPods = disrupted
	return next
}

// allowedEvictions returns how many pods the weakest colour can lose, and how many healthy pods the
// budget selects. Outside of a release, both numbers are equal.
func (v *View) allowedEvictions(budget *policyv1.PodDisruptionBudget, services []*Service, disrupted map[string]metav1.Time) (allowed, healthy int32) {
	isHealthy := func(p pods.Pod) bool { return p.IsReady && disrupted[p.Name].Time.IsZero() }
	var expected int32 // as without the controller
	for _, d := range v.Deployments {
		if !selection.Selects(budget.Spec.Selector, d.Spec.Template.Labels) {
			continue
		}
		healthy += d.CountPods(isHealthy)
		if d.Labels[v1alpha1.LabelColor] == "" && v.ServiceOf(d.Name) == nil {
			expected += d.Replicas()
		}
	}
	for _, s := range services {
		expected += s.totalReplicas()
	}
	allowed = healthy
	for _, s := range services {
		scale := s.LastScale()
		for _, color := range sdk.Colors {
			required := selection.RequiredPods(s.Replicas(scale).Of(color), s.totalReplicas(), selection.Tolerance(budget.Spec, expected))
			if d := s.Colors.Of(color); d != nil && !scale.IsIdle && scale.Capacity.Of(color) > 0 && required > 0 {
				allowed = min(allowed, max(0, d.CountPods(isHealthy)-required))
			}
		}
	}
	return allowed, healthy
}

// exclusionCandidates returns the ready pods in the order in which a budget stops counting them. The
// eviction of such a pod reduces the budget only in the next pass. So the order begins with a colour
// without traffic, or else the larger one, and with nodes that are not being drained.
func exclusionCandidates(services []*Service, traffic decision.Capacity) (names []string) {
	var groups [4][]string
	isReady := func(p pods.Pod) bool { return p.IsReady }
	for _, s := range services {
		first := sdk.Green
		if traffic.Green > 0 && (traffic.Blue == 0 || s.Colors.Blue.CountPods(isReady) > s.Colors.Green.CountPods(isReady)) {
			first = sdk.Blue
		}
		for i, color := range []sdk.Color{first, first.Other()} {
			for _, p := range cmp.Or(s.Colors.Of(color), &Deployment{}).Pods {
				if p.IsReady && p.IsCordoned {
					groups[2*i+1] = append(groups[2*i+1], p.Name)
				} else if p.IsReady {
					groups[2*i] = append(groups[2*i], p.Name)
				}
			}
		}
	}
	return slices.Concat(groups[:]...)
}

// isSelectedBy reports whether a budget selects the pods of both colours.
func (s *Service) isSelectedBy(budget *policyv1.PodDisruptionBudget) bool {
	isSelected := func(d *Deployment) bool {
		return d != nil && selection.Selects(budget.Spec.Selector, d.Spec.Template.Labels)
	}
	return isSelected(s.Colors.Blue) && isSelected(s.Colors.Green)
}

// needsSparePod reports whether the only pod of a colour needs a second one, because a node of the
// service is being drained. A budget allows no eviction until then.
func (s *Service) needsSparePod(scale Scale, color sdk.Color) bool {
	return !scale.IsIdle && scale.Capacity.Of(color) > 0 && s.Replicas(scale).Of(color) == 1 &&
		len(s.podHostNames(func(p pods.Pod) bool { return p.IsCordoned && !p.IsTerminating })) > 0
}
