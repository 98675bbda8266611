package rpc

import (
	"slices"
	"strings"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"

	"github.com/bluegreen-go/bluegreen/internal/registry/route"
	"github.com/bluegreen-go/bluegreen/internal/registry/route/view"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// recheckDelay is the delay before the parts are checked again if the answer can change with time.
// Each check sends a report.
const recheckDelay = 5 * time.Second

// blockers implements sdk.Part. It returns the colours to which the process is blind, and the colours
// that are still listed although they are out. If one registry of a reference lacks a colour,
// another one may have it.
//
// compared reports whether the known instances of an interface and a service were equal to those in
// the registry at the given time or later.
func (f *routerFactory) blockers(ch *sdk.Channel, compared func(iface, service string, since time.Time) bool) []sdk.Blocker {
	f.mu.Lock()
	list := f.registryRouters
	f.mu.Unlock()
	var asked []*colorRouter
	var lists []*route.List[base.Invoker]
	var ifaces []string
	var partial []bool          // in application mode, dubbo-go omits instances whose metadata it could not fetch
	var exclusive []sdk.Blocker // of the lists of interfaces that only one colour has
	for _, r := range list {
		iface, byApplication := r.url.Service(), r.url.Protocol == constant.ServiceRegistryProtocol
		name := interfaceName(r.url.SubURL)
		if up := r.parent.Load(); up != nil {
			r = up
		}
		r.instanceList.Expect(name, "")
		if isOnOneColor(ch, name) {
			exclusive = append(exclusive, r.instanceList.Blind(ch)...)
			continue
		}
		at := slices.Index(asked, r)
		if at < 0 {
			at = len(asked)
			asked, lists, ifaces, partial = append(asked, r), append(lists, &r.instanceList), append(ifaces, iface), append(partial, false)
		}
		partial[at] = partial[at] || byApplication
	}
	client := f.tracer.Client()
	blind, unsure := route.Blind(ch, client.Identity().Caller(), lists, partial, func(i int, service string, since time.Time) bool {
		return compared(ifaces[i], service, since)
	})
	if unsure && f.isRecheckScheduled.CompareAndSwap(false, true) {
		time.AfterFunc(recheckDelay, func() {
			f.isRecheckScheduled.Store(false)
			client.Recheck()
		})
	}
	return append(blind, exclusive...)
}

// isOnOneColor reports whether only one colour provides an interface.
func isOnOneColor(ch *sdk.Channel, iface string) bool {
	return slices.ContainsFunc(sdk.Colors[:], func(c sdk.Color) bool { return slices.Contains(ch.LackOf(c).Interfaces, iface) })
}

// areListsVerified reports whether all lists that Nacos has sent for an interface, under its own name and
// under the service's name, were equal to the registry's lists at the time since or later.
func (in *Installed) areListsVerified(iface, service string, since time.Time) bool {
	found, missing := 0, 0
	for _, n := range in.Naming() {
		same, open := n.Compared(since, func(name string) bool {
			return name == service || name == constant.DefaultDubboApp || strings.HasPrefix(name, providerPrefix+iface+":")
		})
		found, missing = found+same, missing+open
	}
	return found > 0 && missing == 0
}

// observations returns the observations of all references together.
func (f *routerFactory) observations() (all sdk.Sights) {
	f.mu.Lock()
	list := slices.Clone(f.registryRouters)
	f.mu.Unlock()
	for _, r := range list {
		if v := r.view(); v != nil {
			addObservations(v, &all)
		}
	}
	return all
}

// addObservations adds the observations from one list of instances.
func addObservations(v *view.View[base.Invoker], into *sdk.Sights) {
	v.Sights(into, func(x base.Invoker) (string, bool) {
		url := x.GetURL()
		if url == nil {
			return "", false
		}
		return joinAddress(url.Ip, url.Port), true
	})
}

// adapterPart makes the adapter a part of the process that follows the rules.
type adapterPart struct{ adapter *Installed }

var _ sdk.Observer = adapterPart{}

// Behind implements sdk.Part.
func (p adapterPart) Behind(ch *sdk.Channel) []sdk.Blocker { return p.adapter.blockers(ch) }

// Observe implements sdk.Observer.
func (p adapterPart) Observe() sdk.Sights { return p.adapter.routers.observations() }
