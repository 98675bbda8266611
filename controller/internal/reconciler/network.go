package reconciler

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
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
	var narrowed, whole []*cluster.Frontend
	for _, f := range network.Frontends {
		own := reports[f.Target.Name]
		how := p.routingOf(f, own)
		if how == selectsAllPods {
			whole = append(whole, f)
		} else {
			narrowed = append(narrowed, f)
		}
		errs = append(errs, p.selectColor(ctx, f, how))
		p.describeCallers(f, how, own)
		if name, err := p.scope.ApplyColorServices(ctx, network, f); err != nil {
			p.addUnrouted(f, err.Error())
		} else {
			names = append(names, name)
		}
	}
	errs = append(errs, p.publishDNSNames(nacosCtx, names))
	p.unscraped = p.checkScrapes(ctx, narrowed, whole)
	return errors.Join(errs...)
}

// idleReportsMaxAge is how long the reports of the processes behind the Services are used between releases.
const idleReportsMaxAge = 30 * time.Second

// reportCache has the last complete read of the reports of some services.
type reportCache struct {
	services []string
	reports  map[string][]*sdk.Report
	readAt   time.Time
}

// readFrontendReports returns the reports of the processes behind the Services, by service. If it cannot read
// them, it returns the last ones, so that an entry still counts as an entry.
func (p *pass) readFrontendReports(ctx context.Context, n *cluster.Network) (map[string][]*sdk.Report, error) {
	var services []string
	for _, f := range n.Frontends {
		services = append(services, f.Target.Name)
	}
	last := &p.frontendReports
	isFresh := p.status.last.Phase == phaseIdle && slices.Equal(services, last.services) && time.Since(last.readAt) < idleReportsMaxAge
	if p.state == nil || p.state.IsIdle() && isFresh {
		return last.reports, nil
	}
	reports, err := p.session.ReportsByService(ctx, services)
	if err == nil {
		*last = reportCache{services, reports, time.Now()}
	}
	return last.reports, err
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

// returnServices gives the user's Services their selectors back, and deletes those of the colours.
func (p *pass) returnServices(ctx context.Context) error {
	network, err := p.scope.ReadNetwork(ctx, p.view, nil)
	if err != nil {
		return err
	}
	return p.scope.PruneNetwork(ctx, network)
}
