package registry

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/registry/presence"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcolor"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// maxReachedColorsBytes keeps a section below its limit.
const maxReachedColorsBytes = 3500

// reachedColors has the colours whose processes have confirmed that they have only lost Nacos, as sorted texts such as
// "stock/green".
type reachedColors struct {
	called  []string
	avoided []string // their calls fail, so they get only probes
}

func (n *Naming) lostColors() *lostcolor.Breaker { return n.client.Process().LostColors }

// isFailing reports whether nearly all calls of the process to a colour fail.
func (n *Naming) isFailing(c serviceColor) bool {
	isFailing, _ := n.lostColors().State(c.service, outcome.Color(c.color))
	return isFailing
}

// setReachedColors passes the colours whose processes have confirmed that they have only lost Nacos to the routing of
// calls, and tells control of a change. The caller must hold s.mu.
func (s *subscriber) setReachedColors(colors []serviceColor) {
	var now, before reachedColors
	if old := s.reachedColors.Load(); old != nil {
		before = *old
	}
	if len(colors)+len(before.called)+len(before.avoided) == 0 {
		return
	}
	n := s.naming
	var lost []lostcolor.Loss
	for _, c := range colors {
		hasAlternative := s.hasEnabledInstance(serviceColor{c.service, c.color.Other()})
		lost = append(lost, lostcolor.Loss{Service: c.service, Color: outcome.Color(c.color), HasAlternative: hasAlternative})
	}
	n.lostColors().Set(s, lost)
	n.lostColors().Update(time.Now()) // a client without a reporter takes no samples
	for _, c := range colors {
		names := &now.called
		if _, isAvoided := n.lostColors().State(c.service, outcome.Color(c.color)); isAvoided {
			names = &now.avoided
		}
		*names = append(*names, c.service+"/"+c.color.String())
	}
	now = reachedColors{sortedSet(now.called), sortedSet(now.avoided)}
	s.reachedColors.Store(&now)
	if slices.Equal(now.called, before.called) && slices.Equal(now.avoided, before.avoided) {
		return
	}
	n.logNewNames(now.called, before.called, "bluegreen: Nacos has lost processes that still serve; this process keeps calling them")
	n.logNewNames(now.avoided, before.avoided, "bluegreen: Nacos has lost processes, and nearly all calls to them fail; this process treats them as down")
	n.reportReachedOnce.Do(func() {
		n.client.AddPart(presence.Section, n.reachedColorsSection(func(r *reachedColors) []string { return r.called }))
		n.client.AddPart(presence.FailingSection, n.reachedColorsSection(func(r *reachedColors) []string { return r.avoided }))
	})
	n.client.Recheck()
}

// hasEnabledInstance reports whether the subscriber can call a colour. The caller must hold s.mu.
func (s *subscriber) hasEnabledInstance(color serviceColor) bool {
	for _, in := range slices.Concat(s.listedInstances, s.retainedInstances()) {
		if in.Enable && in.Healthy && in.Metadata[KeyLane] == "" && serviceColorOf(in) == color {
			return true
		}
	}
	return false
}

func (n *Naming) logNewNames(names, before []string, message string) {
	for _, name := range names {
		if !slices.Contains(before, name) {
			n.log.Warn(message, "processes", name)
		}
	}
}

func sortedSet(names []string) []string {
	slices.Sort(names)
	return slices.Compact(names)
}

// reachedColorsSection returns a section of the report, with the selected names of all subscribers.
func (n *Naming) reachedColorsSection(selectNames func(*reachedColors) []string) sdk.SectionFunc {
	return func() any {
		var all []string
		for _, sub := range n.subs.all() {
			if reached := sub.reachedColors.Load(); reached != nil {
				all = append(all, selectNames(reached)...)
			}
		}
		if len(all) == 0 {
			return nil
		}
		all, size := sortedSet(all), 0
		for i, name := range all {
			if size += len(name) + len(`"",`); size > maxReachedColorsBytes {
				return all[:i]
			}
		}
		return all
	}
}
