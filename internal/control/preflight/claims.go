package preflight

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/job/quartz"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	textMixedEnvironments = message.Declare("risk.mixed-environments", "the processes of %s register in separate groups, but share their rules, reports and jobs: %s")
	remedySeparateRules   = message.Declare("remedy.separate-rules", "give each environment its own BLUE_GREEN_NACOS_GROUP, in its services and commands; if they are one environment, set %s in the service")
	textStrayProcesses    = message.Declare("risk.stray-processes", "processes of %s follow the rules in namespace %s, so no release here controls them: %s")
	remedyNameRules       = message.Declare("remedy.name-rules", "restart them with BLUE_GREEN_NACOS_NAMESPACE set to the namespace of this channel")
	textNotListening      = message.Declare("risk.not-listening", "%s is neither registered nor ready: %s")
	textRegistryBypass    = message.Declare("risk.registry-bypass", "no release can drain %s: %s")
	textMixedPrograms     = message.Declare("risk.mixed-programs", "%s runs different programs as version %s: %s")
	remedyOneProgram      = message.Declare("remedy.one-program", "check that the deployment has replaced the program on each host, and give each build its own version")
	textPlaceholder       = message.Declare("risk.placeholder-version", "the version %q has a variable that nothing has replaced")
	remedyReplaceVariable = message.Declare("remedy.replace-variable", "write the version, or pass the file through envsubst")
	textQuartzSchedule    = message.Declare("risk.quartz-schedule", "job %s: the day of the week %s means %s here, but %s in Quartz and XXL-JOB")
	remedyNameDays        = message.Declare("remedy.name-days", "write the name of the day that you mean")
	textNoProvider        = message.Declare("blocker.no-provider", "finds no provider of %s with group %q and version %q")
	remedyProvide         = message.Declare("remedy.provide", "correct the reference or start its provider; if the code works without it, list it in optionalReferences of the plan")
)

// findMixedEnvironments only warns of a service with which its channel has been released in this state.
func findMixedEnvironments(s *Snapshot) (all []Finding) {
	mixed := fleet.FindMixedServices(s.Reports)
	for _, service := range sortedKeys(mixed) {
		if m := mixed[service]; s.concerns(service) {
			all = append(all, Finding{
				Subject: service, Text: textMixedEnvironments.New(service, m.String()), Remedy: remedySeparateRules.New(m.Declaration()),
				IsWaived: slices.ContainsFunc(s.Channels, func(c *Channel) bool { return slices.Contains(c.ReleasedMixed, service) }),
			})
		}
	}
	return all
}

// findAmbiguousRules returns one finding for each choice of a service.
func findAmbiguousRules(s *Snapshot) (all []Finding) {
	for i := range s.Reports {
		if choice, isAmbiguous := fleet.RulesChoiceOf(&s.Reports[i]); isAmbiguous {
			all = appendNew(all, Finding{
				Subject: s.Reports[i].Identity.Service,
				Text:    textf("the service has several registries; %s", choice), Remedy: textf("set %s in all services", choice.Variables()),
			})
		}
	}
	return all
}

// appendNew appends a finding unless the list has its subject and text.
func appendNew(all []Finding, f Finding) []Finding {
	if slices.ContainsFunc(all, func(other Finding) bool { return other.Subject == f.Subject && other.Text.String() == f.Text.String() }) {
		return all
	}
	return append(all, f)
}

func nameOf(id sdk.Identity) string {
	return fmt.Sprintf("%s/%s %s:%d", id.Service, id.Color, id.Host, id.PID)
}

// nameSome lists the first few processes.
func nameSome(ids []sdk.Identity) string {
	var names []string
	for _, id := range ids[:min(len(ids), maxNamedProcesses)] {
		names = append(names, fmt.Sprintf("%s %s:%d", id.Color, id.Host, id.PID))
	}
	if more := len(ids) - len(names); more > 0 {
		names = append(names, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(names, ", ")
}

func findStrayProcesses(s *Snapshot) (all []Finding) {
	byService := map[string]map[string][]sdk.Identity{}
	for _, p := range s.Strays {
		if byService[p.Service] == nil {
			byService[p.Service] = map[string][]sdk.Identity{}
		}
		byService[p.Service][p.Namespace] = append(byService[p.Service][p.Namespace], p.Identity)
	}
	for _, service := range sortedKeys(byService) {
		for _, namespace := range sortedKeys(byService[service]) {
			if s.concerns(service) {
				text := textStrayProcesses.New(service, namespace, nameSome(byService[service][namespace]))
				all = append(all, Finding{Subject: service, Text: text, Remedy: remedyNameRules.New()})
			}
		}
	}
	return all
}

func findSilentServers(s *Snapshot) []Finding {
	return findReportedCauses(s, inventory.ListenErrorSection, textNotListening)
}

func findRegistryBypasses(s *Snapshot) []Finding {
	return findReportedCauses(s, inventory.BypassSection, textRegistryBypass)
}

// findReportedCauses returns a finding for each process whose report has the section. text gets the name of the process
// and the content of the section.
func findReportedCauses(s *Snapshot, section string, text message.Format) (all []Finding) {
	for i := range s.Reports {
		r := &s.Reports[i]
		failures, _ := sdk.ReadSections[string](r, section) // unreadable counts as absent
		if len(failures) > 0 && !r.Leaving && s.concerns(r.Identity.Service) {
			all = append(all, Finding{Subject: r.Identity.Service, Text: text.New(nameOf(r.Identity), failures[0])})
		}
	}
	return all
}

// findMixedPrograms compares the processes that have the same service, version and platform.
func findMixedPrograms(s *Snapshot) (all []Finding) {
	type build struct{ service, version, platform string }
	var builds []build
	processes := map[build]map[string][]sdk.Identity{}
	for i := range s.Reports {
		id, program := s.Reports[i].Identity, fleet.ProgramOf(&s.Reports[i])
		if program == "" || id.Version == "" || id.Lane != "" || s.Reports[i].Leaving || !s.concerns(id.Service) {
			continue
		}
		b := build{id.Service, id.Version, program.Platform()}
		if processes[b] == nil {
			builds, processes[b] = append(builds, b), map[string][]sdk.Identity{}
		}
		processes[b][string(program)] = append(processes[b][string(program)], id)
	}
	for _, b := range builds {
		var programs []string
		for _, program := range sortedKeys(processes[b]) {
			programs = append(programs, fmt.Sprintf("%s (%s)", strings.TrimPrefix(program, b.platform+" "), nameSome(processes[b][program])))
		}
		if len(programs) > 1 {
			all = append(all, Finding{Subject: b.service, Text: textMixedPrograms.New(b.service, b.version, strings.Join(programs, ", ")), Remedy: remedyOneProgram.New()})
		}
	}
	return all
}

// placeholder matches the variables of shells, templates and pipelines: $TAG, ${TAG}, $(tag) and {{ tag }}.
var placeholder = regexp.MustCompile(`\$[{(A-Za-z_]|\{\{`)

// findPlaceholderVersions is no part of the validation of a plan, because a stored release must stay readable.
func findPlaceholderVersions(s *Snapshot) (all []Finding) {
	if s.Plan == nil {
		return nil
	}
	check := func(field, version string) {
		if placeholder.MatchString(version) {
			all = append(all, Finding{Field: field, Text: textPlaceholder.New(version), Remedy: remedyReplaceVariable.New()})
		}
	}
	check("deploy.version", s.Plan.Deploy.Version)
	for _, service := range sortedKeys(s.Plan.Deploy.Versions) {
		check("deploy.versions."+service, s.Plan.Deploy.Versions[service])
	}
	return all
}

// findUnresolvedReferences looks at a colour between its entry into the registry and its first share. Before that,
// its own providers are hidden.
func findUnresolvedReferences(s *Snapshot, c *Channel) (all []Finding) {
	if c.NewColor == sdk.Neutral || !c.IsActive() || !fleet.IsColorServing(c.Channel, c.NewColor) || c.Share.Of(c.NewColor) > 0 {
		return nil
	}
	for i := range s.Reports {
		id := s.Reports[i].Identity
		if id.Color != c.NewColor || !c.Has(id.Service) || s.Reports[i].Leaving || c.IsWaived(id.Service, id.Color) {
			continue
		}
		for _, reference := range unresolvedReferences(&s.Reports[i]) {
			hasSameGap := func(r sdk.Report) bool {
				return r.Identity.Service == id.Service && r.Identity.Color == id.Color.Other() && mayLackProvider(&r, reference)
			}
			isOptional := slices.Contains(s.OptionalReferences, reference.Interface()) || slices.Contains(s.OptionalReferences, reference.Name)
			if isOptional || slices.ContainsFunc(s.Reports, hasSameGap) {
				continue
			}
			version, group := reference.VersionAndGroup()
			text, side := textNoProvider.New(reference.Interface(), group, version), sdk.Identity{Service: id.Service, Color: id.Color}
			all = appendNew(all, Finding{
				Subject: id.Service, Text: textAboutService.New(id.Service, message.Color(id.Color), text), Remedy: remedyProvide.New(),
				Blockers: []fleet.Blocker{fleet.NewBlocker(side, fleet.KindBlind, text, remedyProvide.New())},
			})
		}
	}
	return all
}

func unresolvedReferences(r *sdk.Report) []inventory.Reference {
	sections, _ := sdk.ReadSections[[]inventory.Reference](r, inventory.UnresolvedSection) // unreadable counts as absent
	return slices.Concat(sections...)
}

// mayLackProvider reports whether a process has the reference without a provider. Without that section, each of its
// references may lack one.
func mayLackProvider(r *sdk.Report, reference inventory.Reference) bool {
	if slices.Contains(r.Caps, inventory.UnresolvedSection) {
		return slices.Contains(unresolvedReferences(r), reference)
	}
	in := difference.ReadInventory(r)
	return in.IsCut || slices.Contains(in.References, reference.Name)
}

// findQuartzSchedules finds the days of the week that may have been copied from Quartz. Such a day may also be intended.
func findQuartzSchedules(s *Snapshot) (all []Finding) {
	for i := range s.Reports {
		id, jobs := s.Reports[i].Identity, difference.ReadInventory(&s.Reports[i]).Jobs
		for _, name := range sortedKeys(jobs) {
			if days := quartzDays(jobs[name]); days != (quartz.Days{}) && s.concerns(id.Service) {
				all = appendNew(all, Finding{
					Subject: id.Service, Text: textQuartzSchedule.New(name, days.Written, days.Here, days.InQuartz), Remedy: remedyNameDays.New(),
				})
			}
		}
	}
	return all
}

// quartzDays returns the ambiguous days in the text of a job.Definition.
func quartzDays(definition string) quartz.Days {
	_, schedule, _ := strings.Cut(definition, " items, ")
	return quartz.AmbiguousDays(schedule)
}
