package reconciler

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/controller/api/v1alpha1"
	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/internal/hop"
	"github.com/bluegreen-go/bluegreen/internal/kubedns"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// routeServices makes the Kubernetes Services follow the release, and finds the callers that cannot.
// Requests to Nacos use nacosCtx.
func (p *pass) routeServices(ctx, nacosCtx context.Context) error {
	targets := p.view.SortedServices()
	for _, t := range p.templates {
		if t.service == nil { // the rules must have the names of a new service before its release begins
			targets = append(targets, t.asService())
		}
	}
	network, err := p.scope.ReadNetwork(ctx, p.view, targets)
	if err != nil {
		return err
	}
	reports, err := p.readFrontendReports(nacosCtx, network)
	p.isRoutingKnown = err == nil && p.state != nil
	errs, names := []error{p.scope.PruneNetwork(ctx, network)}, []sdk.DNSName{}
	for _, f := range network.Frontends {
		own := reports[f.Target.Name]
		isEntry := f.OtherDeployment == "" && (f.SelectedColor() != sdk.Neutral || leadsToEntry(f, own))
		errs = append(errs, p.routeEntry(ctx, f, isEntry))
		if !isEntry {
			p.findUnroutedCallers(f, own)
		}
		if name, err := p.scope.ApplyColorServices(ctx, network, f); err != nil {
			p.addUnrouted(f, err.Error())
		} else {
			names = append(names, name)
		}
	}
	return errors.Join(append(errs, p.publishDNSNames(nacosCtx, names))...)
}

// readFrontendReports returns reports by service. Between releases it reads only the services that clients
// from outside reach.
func (p *pass) readFrontendReports(ctx context.Context, n *cluster.Network) (map[string][]*sdk.Report, error) {
	var services []string
	for _, f := range n.Frontends {
		if p.state != nil && (f.Exposure != "" || !p.state.IsIdle()) {
			services = append(services, f.Target.Name)
		}
	}
	return p.session.ReportsByService(ctx, services)
}

// leadsToEntry reports whether the processes behind a Service pass requests to the other colour. A sidecar may
// be between an Ingress and the entry, so only other Services must have the entry's port.
func leadsToEntry(f *cluster.Frontend, reports []*sdk.Report) bool {
	return slices.ContainsFunc(reports, func(r *sdk.Report) bool {
		entries, _ := sdk.ReadSections[hop.Entry](r, hop.EntrySection) // unreadable counts as absent
		return slices.ContainsFunc(entries, func(e hop.Entry) bool { return f.Exposure != "" || f.LeadsTo(e.Port) })
	})
}

// publishDNSNames tells the callers which Services have colours. During a release, only its runner publishes.
func (p *pass) publishDNSNames(ctx context.Context, names []sdk.DNSName) error {
	if p.state == nil || p.state.Channel == nil || len(p.state.Channel.Services) == 0 || equality.Semantic.DeepEqual(names, p.state.Channel.DNS) {
		return nil
	}
	if !p.state.IsIdle() {
		for _, name := range names {
			if !slices.ContainsFunc(p.state.Channel.DNS, func(known sdk.DNSName) bool { return equality.Semantic.DeepEqual(name, known) }) {
				p.unrouted = append(p.unrouted, "Service "+name.Name+": it was created or changed during the release; callers learn of that when the release has ended")
			}
		}
		return nil
	}
	doc, err := p.session.Store.Configure(ctx, p.object.Name, store.Basics{DNS: names})
	if err != nil {
		return fmt.Errorf("cannot publish the names of the Services in Nacos: %w", err)
	}
	p.state.Channel = doc.Channel
	return nil
}

const adviceEntry = "serve it with the option bghttp.AsEntry, or remove its Deployment from the channel"

// findUnroutedCallers describes the callers of a Service that ignore the colours.
func (p *pass) findUnroutedCallers(f *cluster.Frontend, reports []*sdk.Report) {
	if len(reports) == 0 {
		return
	}
	if f.Exposure != "" {
		p.addUnrouted(f, "clients reach both colours through "+f.Exposure+"; "+adviceEntry)
		return
	}
	var reasons []string
	for _, r := range reports {
		found, _ := sdk.ReadSections[kubedns.Unrouted](r, kubedns.UnroutedSection) // unreadable counts as absent
		for _, u := range found {
			switch ch := p.state.Channel; {
			case ch == nil || !ch.IsActive() || u.Release != ch.Release.ID:
			case u.Name == f.Name:
				reasons = append(reasons, "the caller at "+u.Caller+" ignores the colours; make its calls with App.Transport or bggrpc.NewClient of version 0.3.0 or later")
			case u.Name == "":
				reasons = append(reasons, "the proxy at "+u.Caller+" sends requests to a drained colour; "+adviceEntry)
			}
		}
	}
	if len(reasons) > 0 { // always the same one, so that the status does not change
		p.addUnrouted(f, slices.Min(reasons))
	}
}

func (p *pass) addUnrouted(f *cluster.Frontend, reason string) {
	p.unrouted = append(p.unrouted, "Service "+f.Name+": "+reason)
}

// returnServices gives the user's Services their selectors back, and deletes those of the colours.
func (p *pass) returnServices(ctx context.Context) error {
	network, err := p.scope.ReadNetwork(ctx, p.view, nil)
	if err != nil {
		return err
	}
	return p.scope.PruneNetwork(ctx, network)
}

func (f *findings) unroutedCallers() metav1.Condition {
	if len(f.unrouted) == 0 {
		return newCondition(v1alpha1.ConditionUnrouted, false, "NoneFound", "")
	}
	return newCondition(v1alpha1.ConditionUnrouted, true, "CallersIgnoreColours", strings.Join(f.unrouted, "; "))
}
