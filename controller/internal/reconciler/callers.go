package reconciler

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/registry/kubedns"
	"github.com/bluegreen-go/bluegreen/internal/request/hop"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// routing says how the selector of a user's Service follows a release.
type routing int

const (
	selectsAllPods routing = iota
	followsEntry           // see decision.EntryColor
	followsShare           // see decision.PlainCallerColor
)

// routingOf returns the routing of a Service. reports are those of the processes behind it.
func (p *pass) routingOf(f *cluster.Frontend, reports []*sdk.Report) routing {
	switch {
	case f.OtherDeployment != "" || f.IsUntracked() || f.Target.HasPlainPods():
		return selectsAllPods
	case leadsToEntry(f, reports):
		return followsEntry
	case f.IsForAllPods() && f.SelectedColor() == sdk.Neutral && p.plainCallerOf(f, reports) == "":
		return selectsAllPods
	}
	return followsShare
}

// leadsToEntry reports whether the processes behind a Service pass requests to the other colour. A sidecar may
// be between an Ingress and the entry, so only other Services must have the entry's port.
func leadsToEntry(f *cluster.Frontend, reports []*sdk.Report) bool {
	return slices.ContainsFunc(reports, func(r *sdk.Report) bool {
		entries, _ := sdk.ReadSections[hop.Entry](r, hop.EntrySection) // unreadable counts as absent
		return slices.ContainsFunc(entries, func(e hop.Entry) bool { return f.Exposure != "" || f.LeadsTo(e.Port) })
	})
}

// plainCallerOf returns the address of a caller without the SDK that has used a Service in this release, or "".
// It always selects the same one, so that the status does not change.
func (p *pass) plainCallerOf(f *cluster.Frontend, reports []*sdk.Report) (address string) {
	if p.state == nil || p.state.Channel == nil || !p.state.Channel.IsActive() {
		return ""
	}
	for _, r := range reports {
		found, _ := sdk.ReadSections[kubedns.Unrouted](r, kubedns.UnroutedSection) // unreadable counts as absent
		for _, u := range found {
			if u.Release == p.state.Channel.Release.ID && (u.Name == f.Name || u.Name == "" && !f.IsForAllPods()) {
				address = max(address, u.Caller)
			}
		}
	}
	return address
}

// describeCallers records how far the callers of a Service follow a release if they have no SDK.
func (p *pass) describeCallers(f *cluster.Frontend, how routing, reports []*sdk.Report) {
	hasSDK := slices.ContainsFunc(reports, func(r *sdk.Report) bool { return r.Identity.Version != sdk.Guarded })
	switch {
	case f.IsUntracked() && !f.IsForAllPods():
		p.addUnrouted(f, "callers without the SDK reach both colours; if it has such callers, remove its annotation "+v1alpha1.AnnotationTrack)
	case how != followsShare || len(reports) == 0:
	case !hasSDK:
		p.addUnrouted(f, "its pods have no SDK, so open connections stay on a colour without a share; limit the age of connections in the server, or call it through Nacos")
	case f.Exposure != "":
		p.addUnrouted(f, "clients reach it through "+f.Exposure+", so they skip the ramp and get the new code all at once; serve it with the option bghttp.AsEntry")
	case f.Spec.ClusterIP == corev1.ClusterIPNone && p.plainCallerOf(f, reports) != "":
		p.addUnrouted(f, "it is headless, so its caller without the SDK at "+p.plainCallerOf(f, reports)+
			" reaches aborted pods until it resolves the name again; give the caller the SDK, or the Service a cluster IP")
	default:
		if caller := p.plainCallerOf(f, reports); caller != "" {
			p.plainCallers = append(p.plainCallers, "Service "+f.Name+" has a caller without the SDK at "+caller)
		}
	}
}

// describeDrainBlockers names the callers whose requests may keep a drain from ending.
func (f *findings) describeDrainBlockers() []string {
	texts := slices.Clone(f.unrouted)
	for _, caller := range f.plainCallers {
		texts = append(texts, caller+"; if it keeps a connection to the drained colour, restart the caller, and update the SDK of the called service")
	}
	return texts
}

func (f *findings) addUnrouted(service *cluster.Frontend, reason string) {
	f.unrouted = append(f.unrouted, "Service "+service.Name+": "+reason)
}

func (f *findings) unroutedCallers() metav1.Condition {
	switch {
	case len(f.unrouted) > 0:
		return newCondition(v1alpha1.ConditionUnrouted, true, "CallersIgnoreColours", strings.Join(f.unrouted, "; "))
	case len(f.plainCallers) > 0:
		return newCondition(v1alpha1.ConditionUnrouted, false, "CallersFollowServices",
			strings.Join(f.plainCallers, "; ")+"; such callers stay on the old code during the ramp, and get the new code when its share is 100%")
	}
	return newCondition(v1alpha1.ConditionUnrouted, false, "NoneFound", "")
}
