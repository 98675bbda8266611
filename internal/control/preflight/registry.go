package preflight

import (
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/store/certificate"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	remedyNameRegistry   = message.Declare("remedy.name-registry", "check --registry, --registry-namespace and --registry-group")
	remedyReportOrStop   = message.Declare("remedy.report-or-stop", "add the SDK to these instances, restore their connection to Nacos, or check their BLUE_GREEN_NACOS_NAMESPACE")
	textSharedInterfaces = message.Declare("risk.shared-interfaces", "services of two active channels would provide the same interface: %s")
	remedyAwaitOther     = message.Declare("remedy.await-other-release", "wait for the other release with apply --wait 1h")
	textJavaServices     = message.Declare("risk.java-services", "the Java routing rules list the services %s, but the channel has the services %s")
	remedyJavaServices   = message.Declare("remedy.java-services", "run: bluegreen registry java %s --applications %s")
)

// describeRegistryBlockers returns the findings for blockers that name a colour of a service.
func describeRegistryBlockers(s *Snapshot, blockers []fleet.Blocker, remedy message.Format) (all []Finding) {
	if s.Unreadable != nil { // the instances may belong to the unreadable processes
		return nil
	}
	for _, b := range fleet.SortBlockers(blockers) {
		all = append(all, Finding{Text: textAboutService.New(b.Service, message.Color(b.Color), b.Detail), Remedy: remedy.New(), Blockers: []fleet.Blocker{b}})
	}
	return all
}

func findWrongRegistry(s *Snapshot, c *Channel) []Finding {
	return describeRegistryBlockers(s, certificate.UnregisteredServiceBlockers(c.Roster, c.Channel), remedyNameRegistry)
}

func findUnreportedInstances(s *Snapshot, c *Channel) []Finding {
	var blockers []fleet.Blocker
	for _, color := range sdk.Colors {
		if fleet.IsColorServing(c.Channel, color) {
			blockers = append(blockers, certificate.UnreportedInstanceBlockers(c.Roster, c.Channel, color)...)
		}
	}
	return describeRegistryBlockers(s, blockers, remedyReportOrStop)
}

// findEditedInstances finds the processes that have noticed an edit in the Nacos console.
func findEditedInstances(s *Snapshot, c *Channel) (all []Finding) {
	if c.IsActive() {
		return nil
	}
	for _, b := range c.Roster.EditBlockers(c.Channel) {
		own := slices.DeleteFunc(slices.Clone(s.Reports), func(r sdk.Report) bool { return r.Identity.Boot != b.Boot })
		for _, edit := range fleet.FindEdits(c.Channel, own, nil) {
			all = append(all, Finding{Text: edit.Text, Remedy: edit.Remedy, Blockers: []fleet.Blocker{b}})
		}
	}
	return all
}

// findUnlistedInstances finds the edits that processes have not noticed yet.
func findUnlistedInstances(s *Snapshot, c *Channel) (all []Finding) {
	if c.IsActive() {
		return nil
	}
	noticed := fleet.FindEdits(c.Channel, s.reportsOf(c), nil)
	for _, edit := range fleet.FindEdits(c.Channel, s.reportsOf(c), c.ListedAddresses) {
		if !slices.Contains(noticed, edit) {
			all = append(all, Finding{Text: edit.Text, Remedy: edit.Remedy})
		}
	}
	return all
}

// findSharedInterfaces finds the interfaces whose calls would stay on a colour of neither channel.
func findSharedInterfaces(s *Snapshot, c *Channel) []Finding {
	if s.Index == nil {
		return nil
	}
	shared := c.Roster.SharedInterfaces(s.Index, c.Channel)
	if len(shared) == 0 {
		return nil
	}
	return []Finding{{Field: "channel", Text: textSharedInterfaces.New(strings.Join(shared, "; ")), Remedy: remedyAwaitOther.New()}}
}

func findUnreadyGuards(_ *Snapshot, c *Channel) (all []Finding) {
	for _, service := range c.External {
		if text, remedy := service.Obstacle(c.Name); !text.IsZero() {
			all = append(all, Finding{Field: "channel", Text: text, Remedy: remedy})
		}
	}
	return all
}

func findOldDubbo(_ *Snapshot, c *Channel) (all []Finding) {
	for _, application := range c.OldDubbo {
		text, remedy := application.Obstacle()
		all = append(all, Finding{Field: "channel", Text: text, Remedy: remedy})
	}
	return all
}

func findWrongJavaRules(_ *Snapshot, c *Channel) (all []Finding) {
	for _, id := range c.WrongJavaRules {
		all = append(all, Finding{
			Subject: id,
			Text:    textf("the rule for channel %s is missing or changed, so calls of this Java application can reach both colours", c.Name),
			Remedy:  textf("%s; if the rule is in another namespace, repeat bluegreen registry java with --config-namespace", repair(c.Name)),
		})
	}
	return all
}

func findOutdatedJavaServices(_ *Snapshot, c *Channel) []Finding {
	services := c.allServices()
	if c.Java == nil || slices.Equal(c.Java.Services, slices.Compact(slices.Sorted(slices.Values(services)))) {
		return nil
	}
	return []Finding{{
		Text:   textJavaServices.New(strings.Join(c.Java.Services, ", "), strings.Join(services, ", ")),
		Remedy: remedyJavaServices.New(c.Name, strings.Join(c.Java.Applications, ",")),
	}}
}
