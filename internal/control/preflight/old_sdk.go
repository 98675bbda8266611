package preflight

import (
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	// oldestSDK is the first version whose reports control understands completely.
	oldestSDK = "0.9.0"
	// oldestSupportedSDK is the last release. It is also the first one whose reports have their version.
	oldestSupportedSDK = "0.10.0"
)

var (
	textOldSDK       = message.Declare("risk.old-sdk", "processes of %s have an SDK before %s, such as the one on %s")
	remedyUpgradeSDK = message.Declare("remedy.upgrade-sdk", "first release the SDK %s there, with the command of that version")
)

// findOldSDKs finds the processes whose reports a release would misread.
func findOldSDKs(s *Snapshot, c *Channel) []Finding {
	found := findSDKsBefore(oldestSDK, s, c, func(r *sdk.Report) bool { return hasOldSDK(r, c.Name) })
	for i := range found {
		found[i].IsWaived = mayUndoAShift(s, c)
	}
	return found
}

// findUnsupportedSDKs finds the other processes with an SDK before [oldestSupportedSDK].
func findUnsupportedSDKs(s *Snapshot, c *Channel) []Finding {
	return findSDKsBefore(oldestSupportedSDK, s, c, func(r *sdk.Report) bool { return lacksVersion(r) && !hasOldSDK(r, c.Name) })
}

// findSDKsBefore returns one finding for all processes that the release relies on and that match.
func findSDKsBefore(version string, s *Snapshot, c *Channel, matches func(*sdk.Report) bool) []Finding {
	var services []string
	var host string
	reports := s.reportsOf(c)
	for i := range reports {
		r := &reports[i]
		if !r.Leaving && c.reliesOn(r.Identity) && matches(r) {
			services, host = append(services, r.Identity.Service), max(host, r.Identity.Host)
		}
	}
	if len(services) == 0 {
		return nil
	}
	slices.Sort(services)
	return []Finding{{
		Text:   textOldSDK.New(strings.Join(slices.Compact(services), ", "), version, host),
		Remedy: remedyUpgradeSDK.New(version),
	}}
}

// mayUndoAShift reports whether the step may take back an earlier shift of traffic, which no check must prevent. A drain,
// the first shift of a plan, and the first traffic for new code certainly do not.
func mayUndoAShift(s *Snapshot, c *Channel) bool {
	if c.NewColor == sdk.Neutral || c.NewColor != c.Release.Stable && c.Share.Of(c.NewColor) == 0 {
		return false
	}
	if s.MayHaveNewCode == nil { // a release by hand, or lint
		return c.IsActive() && (c.Release.Stable == sdk.Neutral || c.Release.Stable == c.NewColor)
	}
	return c.Share.Blue != c.Share.Green || slices.ContainsFunc(s.Reports, func(r sdk.Report) bool { return s.MayHaveNewCode(r.Identity) })
}

// reliesOn reports whether the release reads the reports of a process. A drained colour counts only when it is opened,
// so that a deployment can replace its processes.
func (c *Channel) reliesOn(id sdk.Identity) bool {
	if !c.Has(id.Service) {
		return c.IsActive() && c.Concerns(id.Service)
	}
	return id.Color == sdk.Neutral || id.Color == c.NewColor || fleet.IsColorServing(c.Channel, id.Color)
}

// lacksVersion reports whether a report has no version of its SDK. A process that a preview assumes has sent no report.
func lacksVersion(r *sdk.Report) bool { return r.SDK == "" && r.Seq != 0 }

// hasOldSDK reports whether a report comes from an SDK before [oldestSDK]. These SDKs and 0.9.0 report no version.
// Those from 0.3.0 on differ from 0.9.0 only in their counts, which they send while the channel is active.
func hasOldSDK(r *sdk.Report, channel string) bool {
	if !lacksVersion(r) {
		return false
	}
	of, _ := r.Of(channel)
	history, err := outcome.Parse(of.Outcomes)
	return !r.FollowsReporting || of.Outcomes != "" && err == nil && !history.CountsDelivery
}
