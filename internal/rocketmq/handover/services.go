package handover

import (
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Misplaced is a migrated subscription whose service is not in the channel that selects its groups.
type Misplaced struct {
	mq.Subscription

	Service      string // from the reports, or from the history if HasProcesses is false
	Channel      string // its colours select the groups; it may no longer exist
	NewChannel   string // a channel that has the service; "": none
	HasProcesses bool
}

// FindMisplaced returns the subscriptions that need [Handover.Rekey] or [Handover.Retire], sorted by service, group and
// topic. It is a pure function.
func FindMisplaced(rules *sdk.Rules, reports []sdk.Report, h *mq.History) (found []Misplaced) {
	for _, it := range listSubscriptions(reports, h) {
		if ch := rules.Channel(it.channel); h.IsOpen(it.key) && (ch == nil || !slices.ContainsFunc(it.services, ch.Has)) {
			found = append(found, Misplaced{it.key, it.service, it.channel, it.findChannel(rules), len(it.processes) > 0})
		}
	}
	return found
}

// findChannel returns the first channel that has a service of the subscription, or "".
func (it subscription) findChannel(rules *sdk.Rules) string {
	for _, ch := range rules.Channels() {
		if slices.ContainsFunc(it.services, ch.Has) {
			return ch.Name
		}
	}
	return ""
}

// checkOneService returns an error if several services consume one of the subscriptions. Such a subscription gets no
// new groups, because the services may be released separately.
func checkOneService(items ...subscription) error {
	for _, it := range items {
		if len(it.services) > 1 {
			return fmt.Errorf("%w: group %s is used by the services %s; give each service its own group", ErrTarget, it.key.Group, strings.Join(it.services, ", "))
		}
	}
	return nil
}

// historyWithPresentServices returns a copy of the history whose open entries name the services that have the groups
// now. Readers reject a history in which one service has two channels, so outdated names could block the next change.
// That change must move the given subscriptions to the target's channel.
func (v *snapshot) historyWithPresentServices(moved ...mq.Subscription) *mq.History {
	next := *v.history
	next.Entries = slices.Clone(next.Entries)
	isOpen := func(e mq.Entry) bool { return e.To == 0 && e.Lane == "" }
	for _, it := range listSubscriptions(v.reports, v.history) {
		at := slices.IndexFunc(next.Entries, func(e mq.Entry) bool { return isOpen(e) && e.Subscription == it.key })
		hasOtherChannel := slices.ContainsFunc(next.Entries, func(e mq.Entry) bool {
			return isOpen(e) && e.Service == it.service && e.Channel != it.channel
		})
		needsRekey := it.channel != v.target.Channel && v.isInChannel(it)
		if at >= 0 && (slices.Contains(moved, it.key) || !hasOtherChannel && !needsRekey) {
			next.Entries[at].Service = it.service
		}
	}
	return &next
}

// isInChannel reports whether the target's channel has a service of the subscription.
func (v *snapshot) isInChannel(it subscription) bool {
	ch := v.rules.Channel(v.target.Channel)
	return ch != nil && slices.ContainsFunc(it.services, ch.Has)
}

// isAbandoned reports whether neither the reports nor the brokers know a consumer of the subscription.
func (v *snapshot) isAbandoned(it subscription, groups []Group) bool {
	hasOtherTopics := slices.ContainsFunc(v.reports, func(r sdk.Report) bool {
		return slices.ContainsFunc(r.Messages.Consumers, func(c sdk.Consumer) bool { return c.Group == it.key.Group })
	})
	return len(it.processes) == 0 && (hasOtherTopics || !slices.ContainsFunc(groups, func(g Group) bool { return len(g.Members) > 0 }))
}
