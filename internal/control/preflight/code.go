package preflight

import (
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/process/libversion"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	textMoreLostContexts  = message.Declare("risk.more-lost-contexts", "%d more services make calls without the context of a request: bluegreen lint lists them")
	textExternalConsumers = message.Declare("risk.external-consumers", "%s consumes messages without the SDK, as consumer group %s: its new code does so from its deployment on, without a ramp and also after an abort")
	textExternalWork      = message.Declare("risk.external-work", "%s has no SDK: if it has consumers or timers, its new code runs them from its deployment on, and also after an abort")
	remedyPauseByHook     = message.Declare("remedy.pause-by-hook", "let the service pause this work, as docs/java.md shows")
	textEarlyClient       = message.Declare("risk.early-client", "%s has created its dubbo-go client of %s before bluegreen.Start, so its calls to %s ignore the colour, and one request can use both versions")
	remedyStartFirst      = message.Declare("remedy.start-first", "create the client after bluegreen.Start, and not in init() or for a package variable")
	remedyNameBrokers     = message.Declare("remedy.name-brokers", "with NAMESRV_ADDR, the preview names its consumers in RocketMQ")
)

func findUnsafeDifferences(_ *Snapshot, c *Channel) []Finding {
	var unsafe []message.Message
	for _, d := range c.Differences {
		if !d.Refusal.IsZero() {
			unsafe = append(unsafe, d.Message())
		}
	}
	if len(unsafe) == 0 {
		return nil
	}
	return []Finding{{Text: textUnsafeDifferences.New(message.Color(c.NewColor), message.Join(unsafe...))}}
}

// findRemovedMethods names the services that refer to the interface of a removed method. Reports do not say which
// methods a caller uses.
func findRemovedMethods(_ *Snapshot, c *Channel) (all []Finding) {
	type use struct{ service, callers string }
	var uses []use
	methods := map[use][]string{}
	for _, d := range c.Differences {
		if u := (use{d.Service, d.Callers}); d.Callers != "" {
			if methods[u] = append(methods[u], d.Name.String()); len(methods[u]) == 1 {
				uses = append(uses, u)
			}
		}
	}
	for _, u := range uses {
		all = append(all, Finding{
			Subject: u.service,
			Text:    textLacksMethods.New(u.service, message.Color(c.NewColor), strings.Join(methods[u], ", "), u.callers),
			Remedy:  textLacksMethodsRemedy.New(),
		})
	}
	return all
}

// findUncontrolledWork returns the gaps. lint shows no other coverage, so it also gets the controlled work of their services.
func findUncontrolledWork(s *Snapshot) (all []Finding) {
	for _, gap := range s.Coverage.Gaps {
		if !gap.IsLostContext() {
			all = append(all, Finding{Subject: gap.Service, Text: gap.Text.Message, Remedy: gap.Remedy.Message})
		}
	}
	for _, service := range s.Coverage.Services {
		if s.CoversAllServices && slices.ContainsFunc(all, func(f Finding) bool { return f.Subject == service.Name }) {
			all = append(all, Finding{Subject: service.Name, Text: textf("work with the SDK: %s", service.Controlled.Message)})
		}
	}
	slices.SortStableFunc(all, func(a, b Finding) int { return strings.Compare(a.Subject, b.Subject) })
	return all
}

// maxLostContexts is the number of services that the preview of a plan names for calls without a request.
const maxLostContexts = 10

// findLostContexts finds the services that make calls without a request. Any service may reach a channel through
// others, so those outside the channel count too.
func findLostContexts(s *Snapshot) (all []Finding) {
	for i, service := range sortedKeys(s.LostContexts) {
		if i == maxLostContexts && !s.CoversAllServices {
			return append(all, Finding{Text: textMoreLostContexts.New(len(s.LostContexts) - i)})
		}
		text := fleet.MsgLostContext.New(service, strings.Join(s.LostContexts[service], ", "))
		all = append(all, Finding{Subject: service, Text: text, Remedy: fleet.MsgPassContext.New()})
	}
	return all
}

// findEarlyClients finds the callers whose clients of a channel's service are older than the SDK. A caller may be outside
// the channel.
func findEarlyClients(s *Snapshot) (all []Finding) {
	for i := range s.Reports {
		caller := s.Reports[i].Identity.Service
		sections, _ := sdk.ReadSections[[]inventory.EarlyClient](&s.Reports[i], inventory.EarlyClientsSection) // unreadable counts as absent
		for _, early := range slices.Concat(sections...) {
			hasCallee := func(c *Channel) bool { return slices.Contains(c.allServices(), early.Service) }
			if !s.Reports[i].Leaving && slices.ContainsFunc(s.Channels, hasCallee) {
				all = appendNew(all, Finding{Subject: caller, Text: textEarlyClient.New(caller, early.Interface, early.Service), Remedy: remedyStartFirst.New()})
			}
		}
	}
	return all
}

func findDisabledWorkarounds(s *Snapshot) (all []Finding) {
	for i := range s.Reports {
		service := s.Reports[i].Identity.Service
		sections, _ := sdk.ReadSections[[]libversion.Loss](&s.Reports[i], libversion.Section) // an invalid section counts as missing
		for _, loss := range slices.Concat(sections...) {
			text := textf("some workarounds for %s %s are turned off, because %s; effect: %s", loss.Module, loss.Version, loss.Reason, loss.Effect)
			if !slices.ContainsFunc(all, func(f Finding) bool { return f.Subject == service && f.Text == text }) {
				all = append(all, Finding{Subject: service, Text: text, Remedy: textf("update the SDK, or link the tested version from docs/compatibility.md")})
			}
		}
	}
	return all
}

// findUncheckedCode finds the deployed services whose external instances hide their version or their restart.
func findUncheckedCode(s *Snapshot, c *Channel) (all []Finding) {
	if s.Deploys == nil {
		return nil
	}
	processes := slices.DeleteFunc(c.Roster.Processes(), func(m *fleet.Member) bool {
		return m.Report.Leaving || c.NewColor != sdk.Neutral && m.Report.Identity.Color != c.NewColor
	})
	for _, service := range c.allServices() {
		if !s.Deploys(service) {
			continue
		}
		if text, remedy := fleet.DescribeUncheckedCode(service, processes); !text.IsZero() {
			all = append(all, Finding{Subject: service, Field: "deploy", Text: text, Remedy: remedy})
		}
	}
	return all
}

// findExternalWork finds the work of deployed services that no release can stop.
func findExternalWork(s *Snapshot, c *Channel) (all []Finding) {
	for _, service := range c.External {
		f := Finding{Subject: service.Name, Field: "deploy", Text: textExternalWork.New(service.Name), Remedy: remedyPauseByHook.New()}
		switch {
		case s.Deploys == nil || !s.Deploys(service.Name) || service.LacksGuard:
			continue
		case len(service.ConsumerGroups) > 0:
			f.Text = textExternalConsumers.New(service.Name, strings.Join(service.ConsumerGroups, ", "))
		case !service.HasAllConsumers:
			f.Remedy = message.Join(f.Remedy, remedyNameBrokers.New())
		}
		all = append(all, f)
	}
	return all
}
