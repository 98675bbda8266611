package fleet

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/registry/presence"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// KindBypassed is the kind of blocker for the stable colour of a service, if its calls go to the colour with the new code.
const KindBypassed BlockerKind = "bypassed"

var msgBypassed = message.Declare("blocker.bypassed", "by its callers, which reach no working instance of it: %s got %d of the last %d calls, although its share is %d %%")

const (
	// recentSlots is the number of slots before the present one in which calls count.
	recentSlots = 2
	// minExcessCalls keeps a few calls from alarming operators.
	minExcessCalls = 10
)

// BypassedServiceBlockers returns the services whose new code gets far more calls than its share allows, because callers
// miss the stable colour. The counts alone would prove nothing: gray rules and keys also move calls.
func BypassedServiceBlockers(ch *sdk.Channel, reports []sdk.Report) (blockers []Blocker) {
	newCode, stable := ch.Gray(), ch.Gray().Other()
	if !ch.IsActive() || !IsColorServing(ch, newCode) || ch.Share.Of(stable) == 0 {
		return nil
	}
	missed := servicesMissedByCallers(ch, stable, reports)
	if len(missed) == 0 {
		return nil
	}
	calls, share := countRecentCalls(ch.Name, reports), float64(ch.Share.Of(newCode))/float64(ch.Share.Blue+ch.Share.Green)
	for _, service := range missed {
		if got, all := calls[service].Of(newCode), calls[service].Blue+calls[service].Green; isFarAboveShare(got, all, share) {
			detail := msgBypassed.New(message.Color(newCode), got, all, int(100*share+0.5))
			blockers = append(blockers, NewBlocker(sdk.Identity{Service: service, Color: stable}, KindBypassed, detail))
		}
	}
	return blockers
}

// isFarAboveShare reports whether a colour has twice its share of the calls, or half of those of the other colour too.
func isFarAboveShare(got, all int64, share float64) bool {
	excess := float64(got) - share*float64(all)
	return excess >= minExcessCalls && excess >= min(share, (1-share)/2)*float64(all)
}

// servicesMissedByCallers returns the services for which a caller reports that it lacks or avoids the colour.
func servicesMissedByCallers(ch *sdk.Channel, color sdk.Color, reports []sdk.Report) []string {
	isMissed := map[string]bool{}
	for i := range reports {
		c, _ := reports[i].Of(ch.Name)
		for _, reason := range ReportedReasons(&c) {
			if service, ok := wiretext.ServiceOf(reason, color); ok {
				isMissed[ServiceColorKey(sdk.Identity{Service: service, Color: color})] = true
			}
		}
		for _, key := range readColors(&reports[i], presence.FailingSection) {
			isMissed[key] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(ch.Services), func(service string) bool {
		return !isMissed[ServiceColorKey(sdk.Identity{Service: service, Color: color})] || ch.IsWaived(service, color)
	})
}

// countRecentCalls returns the newest calls that callers have counted, by the service and the colour that got them.
func countRecentCalls(channel string, reports []sdk.Report) map[string]sdk.PerColor[int64] {
	calls := map[string]sdk.PerColor[int64]{}
	for i := range reports {
		c, _ := reports[i].Of(channel)
		h, err := outcome.Parse(c.Outcomes)
		if err != nil {
			continue
		}
		for _, s := range h.Streams {
			color := sdk.Color(s.Color)
			for _, in := range s.Intervals {
				if s.Kind == outcome.Attempt && color != sdk.Neutral && in.From >= outcome.SlotOf(h.CompleteUntil)-recentSlots {
					calls[s.Name] = calls[s.Name].With(color, calls[s.Name].Of(color)+in.Ended)
				}
			}
		}
	}
	return calls
}

// CurrentReports returns the reports of the processes that report now.
func (r *Roster) CurrentReports() (reports []sdk.Report) {
	for _, m := range r.members {
		if m.isReporting {
			reports = append(reports, m.Report)
		}
	}
	return reports
}
