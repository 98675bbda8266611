package preflight

import (
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/reporting"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/message/reader"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	textUncolored           = message.Declare("risk.uncoloured", "processes without a colour cannot be drained: %s")
	remedySetColor          = message.Declare("remedy.set-color", "set BLUE_GREEN_COLOR in these processes")
	textNoProcess           = message.Declare("risk.no-process", "no process reports as service %s")
	textMisspelledService   = message.Declare("risk.misspelled-service", "no process reports as service %s; did you mean %s?")
	remedyCorrectServices   = message.Declare("remedy.correct-services", "to correct a service name, run bluegreen channel set %s --services …")
	remedyCheckLocation     = message.Declare("remedy.check-location", "no other process reports either; start the services, or check the address of Nacos, the ID of the namespace and the group")
	textColorWithoutProcess = message.Declare("risk.color-without-process", "no %s process of service %s sends reports, so the service is unavailable while %s is drained")
	remedyStartProcess      = message.Declare("remedy.start-process", "start a process with BLUE_GREEN_COLOR=%s, or remove service %s from the channel")
	textAboutService        = message.Declare("risk.about-service", "service %s on %s: %s")
	remedyStartOrReplicas   = message.Declare("remedy.start-or-replicas", "start the missing processes, or correct replicas")
)

func findUnreadableReports(s *Snapshot) []Finding {
	if s.Unreadable == nil {
		return nil
	}
	return []Finding{{Subject: "agents", Text: message.OfError(s.Unreadable)}}
}

// uncoloredNewCode returns the processes of the channel that have no colour, and may have the new code.
func uncoloredNewCode(s *Snapshot, c *Channel) (ids []sdk.Identity) {
	if s.MayHaveNewCode == nil {
		return nil
	}
	present, _ := c.Roster.PresentAndMissing()
	for _, m := range present {
		if id := m.Report.Identity; id.Color == sdk.Neutral && id.Lane == "" && c.Has(id.Service) && !m.Report.Leaving && s.MayHaveNewCode(id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// findUncolored finds the instances that serve the requests which find no other instance. Processes with the SDK report
// that they have no colour, and callers report the instances without the SDK.
func findUncolored(s *Snapshot, c *Channel) []Finding {
	newCode := uncoloredNewCode(s, c)
	blockers := slices.DeleteFunc(c.Roster.UncoloredInstanceBlockers(c.Channel), func(b fleet.Blocker) bool {
		return slices.ContainsFunc(newCode, func(id sdk.Identity) bool { return id.Boot == b.Boot })
	})
	if len(blockers) == 0 {
		return nil
	}
	return []Finding{{Text: textUncolored.New(fleet.DescribeAll(fleet.SortBlockers(blockers))), Remedy: remedySetColor.New()}}
}

// maxNamedProcesses keeps the remedy within the size of a stored reason.
const maxNamedProcesses = 3

func findUncoloredNewCode(s *Snapshot, c *Channel) []Finding {
	var names []string
	ids := uncoloredNewCode(s, c)
	for _, id := range ids {
		names = append(names, strings.Join(strings.Fields(fmt.Sprintf("%s %s on %s:%d", id.Service, id.Version, id.Host, id.PID)), " "))
	}
	if len(names) == 0 {
		return nil
	}
	if more := len(names) - maxNamedProcesses; more > 0 && !s.IsWayBack {
		names = append(names[:maxNamedProcesses], fmt.Sprintf("and %d more", more))
	}
	return []Finding{{
		Text:   textUncoloredCode.New(strings.Join(names, ", ")),
		Remedy: textUncoloredCodeRemedy.New(),
		ToBar:  ids,
	}}
}

// findTooFewProcesses skips an active channel, because each of its waits lists these blockers.
func findTooFewProcesses(s *Snapshot, c *Channel) (all []Finding) {
	if c.IsActive() || s.Unreadable != nil {
		return nil
	}
	short := c.Roster.TooFewProcessesBlockers(c.Channel, s.Need)
	if len(short) == 0 {
		return nil
	}
	others, absent := fleet.CompareServices(c.Channel, s.Reports)
	lacking := fleet.AbsentColors(c.Channel, s.Reports)
	for i, b := range short {
		f := Finding{Blockers: []fleet.Blocker{b}}
		switch color := message.Color(b.Color); {
		case slices.Contains(absent, b.Service) && i > 0 && short[i-1].Service == b.Service:
			all[len(all)-1].Blockers = append(all[len(all)-1].Blockers, b)
			continue
		case slices.Contains(absent, b.Service):
			f.Text, f.Remedy = textNoProcess.New(b.Service), remedyCorrectServices.New(c.Name)
			if len(s.Reports) == 0 {
				f.Remedy = remedyCheckLocation.New()
			}
			if near := value.Nearest(b.Service, others...); near != "" {
				f.Text = textMisspelledService.New(b.Service, near)
			}
		case slices.Contains(lacking, sdk.Identity{Service: b.Service, Color: b.Color}):
			f.Text, f.Remedy = textColorWithoutProcess.New(color, b.Service, message.Color(b.Color.Other())), remedyStartProcess.New(b.Color, b.Service)
		default:
			f.Text, f.Remedy = textAboutService.New(b.Service, color, b.Detail), remedyStartOrReplicas.New()
		}
		all = append(all, f)
	}
	return all
}

// findingPerBlocker returns the findings for blockers whose own text says what is wrong.
func findingPerBlocker(blockers []fleet.Blocker, remedy string) (all []Finding) {
	for _, b := range fleet.SortBlockers(blockers) {
		all = append(all, Finding{Text: fleet.Describe(b), Remedy: message.Text(remedy), Blockers: []fleet.Blocker{b}})
	}
	return all
}

func findDownColors(s *Snapshot, c *Channel) []Finding {
	down := slices.Concat(c.Roster.DownServiceBlockers(c.Channel, sdk.Blue, s.Need), c.Roster.DownServiceBlockers(c.Channel, sdk.Green, s.Need))
	return findingPerBlocker(down, "restart the processes of the service; until then the release cannot continue or shift traffic to this colour")
}

func findUnlistedColors(_ *Snapshot, c *Channel) []Finding {
	unlisted := slices.Concat(c.Roster.UnlistedServiceBlockers(c.Channel, sdk.Blue), c.Roster.UnlistedServiceBlockers(c.Channel, sdk.Green))
	return findingPerBlocker(unlisted, "restore the connection of these processes to Nacos, and do not restart them or their callers")
}

func findBypassedColors(_ *Snapshot, c *Channel) []Finding {
	bypassed := fleet.BypassedServiceBlockers(c.Channel, c.Roster.CurrentReports())
	return findingPerBlocker(bypassed, "start these processes, enable them in the Nacos console, or restore their connection to Nacos")
}

func findWrongVersions(s *Snapshot, c *Channel) []Finding {
	if !c.IsActive() || s.Waivers&AllowsMixedVersions != 0 {
		return nil
	}
	var wrong []fleet.Blocker
	for _, color := range sdk.Colors {
		wrong = slices.Concat(wrong, c.Roster.WrongVersionBlockers(c.Channel, color), c.Roster.WrongConfigBlockers(c.Channel, color))
	}
	return findingPerBlocker(wrong, "stop the process, and correct the autoscaler or deployment tool that has started it")
}

func findMixedVersions(s *Snapshot, c *Channel) []Finding {
	changed := c.Clone()
	changed.Services = slices.DeleteFunc(changed.Services, func(service string) bool { return s.IsUnchanged != nil && s.IsUnchanged(service) })
	mixed := c.Roster.MixedVersions(changed)
	if len(mixed) == 0 {
		return nil
	}
	return []Finding{{Text: textMixedVersions.New(strings.Join(mixed, "; "))}}
}

func hasOtherRules(b fleet.Blocker) bool { return b.Kind == fleet.KindDiffers }

func findOtherRules(_ *Snapshot, c *Channel) []Finding {
	return findingPerBlocker(slices.DeleteFunc(slices.Clone(c.Unconverged), func(b fleet.Blocker) bool { return !hasOtherRules(b) }), repair(c.Name).String())
}

func findUnconverged(_ *Snapshot, c *Channel) []Finding {
	return findingPerBlocker(slices.DeleteFunc(slices.Clone(c.Unconverged), hasOtherRules), "")
}

func findRevokedCertificates(_ *Snapshot, c *Channel) (all []Finding) {
	for _, color := range sdk.Colors {
		if why := c.Revoked.Of(color); len(why) > 0 {
			all = append(all, Finding{
				Text:   textf("colour %s was drained, but has started new work: %s", color, fleet.Summarize(why)),
				Remedy: textf("do not restart this colour; run bluegreen wait --drained to get a new drain certificate"),
			})
		}
	}
	return all
}

func findReportedProblems(s *Snapshot) (all []Finding) {
	for i := range s.Reports {
		r := &s.Reports[i]
		subject := fmt.Sprintf("%s/%s %s:%d", r.Identity.Service, r.Identity.Color, r.Identity.Host, r.Identity.PID)
		for _, problem := range r.Problems {
			all = append(all, Finding{Subject: subject, Text: reader.Reported(problem)})
		}
		if r.Origin != sdk.FromSource {
			all = append(all, Finding{Subject: subject, Text: textf("the process follows rules from %s", r.Origin), Remedy: textf("check why the process cannot read the rules from Nacos")})
		}
	}
	return all
}

// findLargeReports finds out whether releases of the channels may make the reports too large for a Nacos cluster.
func findLargeReports(s *Snapshot) []Finding {
	isListed := map[string]bool{}
	for _, c := range s.Channels {
		for _, service := range c.Services {
			isListed[service] = true
		}
	}
	if text, remedy := reporting.SnapshotRisk(s.Reports, func(service string) bool { return isListed[service] }); !text.IsZero() {
		return []Finding{{Subject: "agents", Text: text, Remedy: remedy}}
	}
	return nil
}
