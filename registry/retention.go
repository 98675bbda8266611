package registry

import (
	"slices"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/internal/registry/presence"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// An instance that Nacos no longer lists may still serve: Nacos has restarted, or only the provider has lost its
// connection. A subscriber retains such an instance while there is evidence for that. [evidence.retains] is the rule.
// An instance whose calls fail stays in the list for probes; lostcolor.Breaker decides which calls it gets.
const (
	maxRetention  = 10 * time.Second // how long an outage explains a missing instance after Nacos is back
	probeInterval = time.Second      // between two reviews of the missing instances
)

// evidence is what a caller knows about an instance that the registry no longer lists.
type evidence struct {
	answer       presence.State // of the process itself
	isInRelease  bool           // the rules expect its colour of its service to serve
	isLastResort bool           // the registry lists no instance of that colour; or it listed none at first, and the calls work
	isRetained   bool           // the subscriber has it now
	// isExplainedByOutage means that the caller has lost Nacos itself, and that the port has not refused a connection.
	isExplainedByOutage bool
}

// retains reports whether a subscriber gets the instance. The answer of the process counts for as long as a release needs
// it. An open port may belong to another process, so it counts only for the short time that an outage explains.
func (e evidence) retains() bool {
	isNeeded := e.isInRelease && e.isLastResort
	if isNeeded && e.answer == presence.Serving {
		return true
	}
	return e.isRetained && (e.isExplainedByOutage || isNeeded && e.answer == presence.Asked)
}

// missingInstance is an instance that a subscriber has had, and that the registry no longer lists.
type missingInstance struct {
	model.Instance
	watch *presence.Watch // nil: the process is not asked

	isRetained     bool
	isConfirmed    bool // it has been retained since its process answered
	isLostInOutage bool // see [Naming.instancesLostInOutage]
	isPortClosed   bool
}

// serviceColor is one colour of a service.
type serviceColor struct {
	service string
	color   sdk.Color
}

func serviceColorOf(in model.Instance) serviceColor {
	color, _ := sdk.ParseColor(in.Metadata[KeyColor])
	return serviceColor{in.Metadata[KeyService], color}
}

// isInRelease reports whether a release expects the colour to serve. Until the process has read the rules from their
// source, that may be true of each colour that is not out.
func (s serviceColor) isInRelease(rules *sdk.Rules) bool {
	if s.color == sdk.Neutral {
		return false
	}
	ch := rules.ActiveChannel(s.service)
	if ch == nil {
		return rules.Origin() != sdk.FromSource
	}
	return ch.StageOf(s.color) >= sdk.Registered && ch.HasOn(s.service, s.color)
}

func addressesOf(list []model.Instance) map[string]bool {
	addresses := make(map[string]bool, len(list))
	for _, in := range list {
		addresses[dialAddress(in)] = true
	}
	return addresses
}

// The following methods of a subscriber need s.mu, unless they lock it.

// trackMissing updates the missing instances from a new list of the registry. It asks each process at once, even if
// its colour has other instances: only now can the process tell an edit in the console from a later loss of Nacos.
func (s *subscriber) trackMissing(list []model.Instance) {
	isKnown := addressesOf(list)
	s.missing = slices.DeleteFunc(s.missing, func(m *missingInstance) bool {
		isListed := isKnown[dialAddress(m.Instance)]
		if isKnown[dialAddress(m.Instance)] = true; isListed {
			m.watch.Stop()
		}
		return isListed
	})
	for _, in := range s.deliveredInstances {
		if isKnown[dialAddress(in)] {
			continue
		}
		isKnown[dialAddress(in)] = true
		m := &missingInstance{Instance: in, isRetained: true}
		if at, ok := presence.EndpointOf(in.Ip, in.Metadata); ok && serviceColorOf(in).isInRelease(s.naming.client.Rules()) {
			m.watch = s.naming.presenceHost.watcher.Watch(at, s.onAnswer)
		}
		s.missing = append(s.missing, m)
	}
}

// markLostInOutage stores which of the missing instances an outage explains. Further lists do not prolong their time.
func (s *subscriber) markLostInOutage(lost []model.Instance) {
	if !slices.ContainsFunc(s.missing, func(m *missingInstance) bool { return m.isRetained && m.isLostInOutage }) {
		s.retentionDeadline = time.Now().Add(maxRetention)
	}
	isLost := addressesOf(lost)
	for _, m := range s.missing {
		m.isLostInOutage = isLost[dialAddress(m.Instance)]
	}
}

// isExplainedByOutage implements [evidence.isExplainedByOutage]. A confirmed process stops answering when it is back in
// the registry, and a caller without Nacos does not see that.
func (s *subscriber) isExplainedByOutage(m *missingInstance) bool {
	if m.isPortClosed || !m.isLostInOutage && !m.isConfirmed {
		return false
	}
	return s.naming.timeSinceOutage() < maxRetention || m.isLostInOutage && time.Now().Before(s.retentionDeadline)
}

// applyRetention applies the rule to the missing instances, and forgets those that cannot return. It reports whether
// the subscriber needs a new list.
func (s *subscriber) applyRetention() (hasChanged bool) {
	isListed, hasListedColor := addressesOf(s.listedInstances), map[serviceColor]bool{}
	for _, in := range s.listedInstances {
		if in.Enable && in.Healthy && s.emptyListTimer == nil {
			hasListedColor[serviceColorOf(in)] = true
		}
	}
	var reached []serviceColor
	s.missing = slices.DeleteFunc(s.missing, func(m *missingInstance) bool {
		color := serviceColorOf(m.Instance)
		e := evidence{
			answer: m.watch.State(), isInRelease: m.watch != nil && color.isInRelease(s.naming.client.Rules()),
			isLastResort: !hasListedColor[color] || m.isConfirmed && !s.naming.isFailing(color),
			isRetained:   m.isRetained, isExplainedByOutage: s.isExplainedByOutage(m),
		}
		if e.isInRelease && e.isLastResort && e.answer == presence.Serving {
			m.isConfirmed, reached = true, append(reached, color)
		}
		if isListed[dialAddress(m.Instance)] { // the subscriber keeps it until the empty list is due
			return false
		}
		m.isRetained = e.retains()
		m.isConfirmed = m.isConfirmed && m.isRetained && e.isInRelease
		hasChanged = hasChanged || m.isRetained != e.isRetained
		isOver := !m.isRetained && (e.answer == presence.Gone || !e.isInRelease)
		if isOver {
			m.watch.Stop()
		}
		return isOver
	})
	s.setReachedColors(reached)
	return hasChanged
}

// retainedInstances returns the instances that the subscriber gets in addition to s.listedInstances.
func (s *subscriber) retainedInstances() (retained []model.Instance) {
	isListed := addressesOf(s.listedInstances)
	for _, m := range s.missing {
		if m.isRetained && !isListed[dialAddress(m.Instance)] {
			retained = append(retained, m.Instance)
		}
	}
	return retained
}

// onAnswer locks s.mu.
func (s *subscriber) onAnswer() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.review()
}

// review delivers a new list if the evidence has changed. It ends the retention with the subscription or the process.
func (s *subscriber) review() {
	if host := s.naming.presenceHost; s.isUnsubscribed.Load() || host != nil && host.watcher.IsClosed() {
		for _, m := range s.missing {
			m.watch.Stop()
		}
		s.missing = nil
		s.setReachedColors(nil)
	} else if s.applyRetention() {
		s.listChanged.Notify()
		s.deliverList()
	}
}

// startReviews reviews the missing instances in the background, now and then regularly. It ends the earlier reviews.
func (s *subscriber) startReviews() {
	if s.reviewRound++; len(s.missing) > 0 {
		go s.probeAndReview(s.reviewRound)
	}
}

// probeAndReview checks the ports of the instances that only an outage explains. It locks s.mu.
func (s *subscriber) probeAndReview(round int) {
	s.mu.Lock()
	var unconfirmed []model.Instance
	for _, m := range s.missing {
		if round == s.reviewRound && m.isRetained && m.watch.State() != presence.Serving && s.isExplainedByOutage(m) {
			unconfirmed = append(unconfirmed, m.Instance)
		}
	}
	s.mu.Unlock()
	isProbed, isOpen := addressesOf(unconfirmed), addressesOf(reachableInstances(unconfirmed, s.naming.cfg.isInstanceReachable))
	s.mu.Lock()
	defer s.mu.Unlock()
	if round != s.reviewRound {
		return
	}
	for _, m := range s.missing {
		if address := dialAddress(m.Instance); isProbed[address] {
			m.isPortClosed = !isOpen[address]
		}
	}
	if s.review(); len(s.missing) > 0 {
		time.AfterFunc(probeInterval, func() { s.probeAndReview(round) })
	}
}
