package tracing

import (
	"net/http"
	"net/url"
	"slices"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/registry/kubedns"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// dnsReport is what a process reports about calls by DNS name.
type dnsReport struct {
	callees   atomic.Pointer[[]string] // sorted
	unrouted  atomic.Pointer[kubedns.Unrouted]
	renewedAt atomic.Int64 // Unix nanoseconds; see shouldRenewConnection
}

// recordCallee adds a service to the inventory, so that its releases wait for this process.
func (t *Tracer) recordCallee(service string) {
	var known []string
	before := t.dns.callees.Load()
	if before != nil {
		known = *before
	}
	at, isKnown := slices.BinarySearch(known, service)
	if isKnown || !t.dns.callees.CompareAndSwap(before, new(slices.Insert(slices.Clone(known), at, service))) {
		return // after a conflict, the next call adds the service
	}
	if before == nil {
		t.client.AddPart(inventory.Section, sdk.SectionFunc(inventory.Part(func() inventory.Inventory {
			return inventory.Inventory{References: slices.Clone(*t.dns.callees.Load())}
		})))
	}
	t.client.Recheck()
}

// checkRouting reports a caller that ignores the colours. It may also close the connection after the
// response, because a Kubernetes Service moves only new connections to the other colour.
func (h *handler) checkRouting(w http.ResponseWriter, r *http.Request, trail *Trail) {
	if trail == nil {
		return
	}
	own := h.tracer.client.Identity()
	ch := h.tracer.client.Rules().ActiveChannel(own.Service)
	if ch == nil || len(ch.DNS) == 0 {
		return
	}
	// A proxy may follow the share in another way. It has certainly ignored the rules if it reaches a colour that is out.
	d, _ := sdk.Find(trail.Decisions(), ch.Name)
	isMisdirected := own.Color != sdk.Neutral && ch.StageOf(own.Color) == sdk.Out && d.Reason != sdk.Carried
	if isMisdirected || !isFromSDK(r) {
		h.tracer.recordUnrouted(r.Host, r.RemoteAddr, isMisdirected && r.Header["X-Forwarded-For"] != nil)
		if r.Header["Upgrade"] == nil && h.tracer.dns.shouldRenewConnection(ch, own.Color) {
			w.Header().Set("Connection", "close") // HTTP/2 sends GOAWAY
		}
	}
}

// renewalInterval is the least time between two connections that a process closes while both colours have a share.
const renewalInterval = 200 * time.Millisecond

// shouldRenewConnection reports whether a caller without the SDK must reconnect. All of them must leave a colour
// without a share. While both colours have one, they reconnect in turn: a release can compare the colours only
// if the callers spread over both.
func (d *dnsReport) shouldRenewConnection(ch *sdk.Channel, own sdk.Color) bool {
	if own == sdk.Neutral || ch.Closing(own.Other()) {
		return false
	}
	now, last := time.Now().UnixNano(), d.renewedAt.Load()
	return ch.Closing(own) || time.Duration(now-last).Abs() >= renewalInterval && d.renewedAt.CompareAndSwap(last, now)
}

// RecordUnrouted is for adapters. It records a call that no SDK has routed to this process. If authority is a
// Kubernetes Service of its channel, the controller names that Service and the caller. Both may have a port.
func (t *Tracer) RecordUnrouted(authority, caller string) { t.recordUnrouted(authority, caller, false) }

func (t *Tracer) recordUnrouted(authority, caller string, isProxy bool) {
	rules := t.client.Rules()
	ch, before := rules.ActiveChannel(t.client.Identity().Service), t.dns.unrouted.Load()
	// A release begins and ends with equal shares. A caller with the SDK may have idle rules then.
	if ch == nil || ch.Share.Blue == ch.Share.Green || before != nil && before.Release == ch.Release.ID {
		return
	}
	name := rules.FindDNSName(withoutPort(authority))
	if name == nil && !isProxy {
		return
	}
	found := &kubedns.Unrouted{Release: ch.Release.ID, Caller: withoutPort(caller)}
	if name != nil {
		found.Name = name.Name
	}
	if t.dns.unrouted.CompareAndSwap(before, found) && before == nil {
		t.client.AddPart(kubedns.UnroutedSection, sdk.SectionFunc(func() any { return t.dns.unrouted.Load() }))
	}
	t.client.Recheck()
}

func withoutPort(address string) string { return (&url.URL{Host: address}).Hostname() }
