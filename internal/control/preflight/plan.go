package preflight

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	textTooManyServices = message.Declare("risk.too-many-services", "the channel has %d services, but at most %d are allowed")
	textUnknownService  = message.Declare("risk.unknown-service", "%s is not in the channel (%s)")
	textNoServiceLeft   = message.Declare("risk.no-service-left", "channel %s would have no service left; keep at least one service, or delete the channel instead")
	textUnknownReplicas = message.Declare("risk.unknown-replica-service", "service %s is not in the channel (%s)")
	textUnknownWork     = message.Declare("risk.unknown-work", "no process reports %s; write the service, or the service and the name")
	textOverload        = message.Declare("risk.overload", "while %s is drained, %d %s processes of %s do the work of %d: each gets %.1f times its current load")
	remedyEqualColors   = message.Declare("remedy.equal-colors", "run the same number of processes on both colours")

	textWarmUpTooLong    = message.Declare("risk.warm-up-too-long", "the warm-up of %s is not shorter than the timeout of %s: every deployment will fail")
	textNothingToRestart = message.Declare("risk.nothing-to-restart", "service %s has %d %s processes, and %s must stay alive, so no process can be restarted")
	textBatchesTooSlow   = message.Declare("risk.batches-too-slow", "%d batches of %s need at least %s to warm up, but the timeout is %s: the deployment will fail")
	remedyLongerTimeout  = message.Declare("remedy.longer-timeout", "increase deploy.timeout")
	remedyFewerAlive     = message.Declare("remedy.fewer-alive", "decrease deploy.batches.alive")
)

func findUnusableDeployment(s *Snapshot) []Finding {
	if s.Host.Deployment == nil {
		return nil
	}
	return []Finding{{Subject: "this host", Text: message.OfError(s.Host.Deployment), Remedy: textCannotDeployRemedy.New()}}
}

func findMissingVariables(s *Snapshot) []Finding {
	return findingPerLine("this host", s.Host.Variables)
}

// plannedServices returns the services of the channel, and those that the plan adds.
func plannedServices(s *Snapshot, c *Channel) []string {
	return slices.Concat(c.Services, slices.DeleteFunc(slices.Clone(s.Plan.Add), c.Has))
}

func findUnfitServices(s *Snapshot, c *Channel) (all []Finding) {
	p, services := s.Plan, plannedServices(s, c)
	if most := p.Caps.Services; most > 0 && len(services) > most {
		all = append(all, Finding{Field: "caps.services", Text: textTooManyServices.New(len(services), most)})
	}
	findUnknown := func(field string, names []string) {
		for _, name := range names {
			if !slices.Contains(services, name) {
				all = append(all, Finding{Field: field, Text: textUnknownService.New(name, strings.Join(c.Services, ", "))})
			}
		}
	}
	findUnknown("deploy.services", p.Deploy.Services)
	findUnknown("remove", p.Remove)
	if len(p.Remove) > 0 && !slices.ContainsFunc(services, func(name string) bool { return !slices.Contains(p.Remove, name) }) {
		all = append(all, Finding{Field: "remove", Text: textNoServiceLeft.New(c.Name)})
	}
	return all
}

// findUnknownNames finds the entries of a plan that have no effect.
func findUnknownNames(s *Snapshot, c *Channel) (all []Finding) {
	p, services := s.Plan, plannedServices(s, c)
	for _, name := range sortedKeys(p.Replicas) {
		if service, _, _ := strings.Cut(name, "/"); !slices.Contains(services, service) {
			all = append(all, Finding{Field: "replicas." + name, Text: textUnknownReplicas.New(service, strings.Join(c.Services, ", "))})
		}
	}
	work := workOf(s, c)
	findUnknown := func(field, kind string, names []string) {
		for _, name := range names {
			if !slices.ContainsFunc(work, func(w difference.Work) bool {
				return w.Kind == kind && (name == w.Service || name == w.Service+" "+w.Name)
			}) {
				all = append(all, Finding{Field: field, Text: textUnknownWork.New(strconv.Quote(name))})
			}
		}
	}
	findUnknown("messages", sdk.KindMQ, slices.Concat(p.Messages.Only, p.Messages.Except))
	findUnknown("jobs", sdk.KindJob, slices.Concat(p.Jobs.Only, p.Jobs.Except))
	return all
}

// processCounts returns a function that counts the reporting processes of a colour of a service.
func processCounts(s *Snapshot) func(service string, color sdk.Color) int {
	counts := fleet.CountProcesses(fleet.ListProcesses(s.Reports))
	return func(service string, color sdk.Color) int {
		return counts[fleet.ServiceColorKey(sdk.Identity{Service: service, Color: color})]
	}
}

// maxLoadFactor is the highest acceptable increase of a colour's load. At 2, one colour serves as much
// as both colours serve together at 1:1.
const maxLoadFactor = 2.0

// findOverload finds the colours that are too small to serve all requests while the other one is drained.
func findOverload(s *Snapshot, c *Channel) (all []Finding) {
	count := processCounts(s)
	for _, service := range c.Services {
		size := func(color sdk.Color) int {
			return cmp.Or(s.Plan.Replicas[service+"/"+color.String()], s.Plan.Replicas[service], count(service, color))
		}
		for _, color := range sdk.Colors {
			stays, total := size(color), size(color)+size(color.Other())
			if factor := float64(total) / float64(max(stays, 1)); stays > 0 && factor > maxLoadFactor {
				text := textOverload.New(message.Color(color.Other()), stays, message.Color(color), service, total, factor)
				all = append(all, Finding{Subject: service, Text: text, Remedy: remedyEqualColors.New()})
			}
		}
	}
	return all
}

// findEndlessDeployment finds the limits of a plan within which no deployment can end.
func findEndlessDeployment(s *Snapshot) (all []Finding) {
	if s.Plan == nil {
		return nil
	}
	d := s.Plan.Deploy
	if d.Warm >= d.Timeout {
		return []Finding{{Field: "deploy.warm", Text: textWarmUpTooLong.New(d.Warm, d.Timeout), Remedy: remedyLongerTimeout.New()}}
	}
	if d.Batches == nil {
		return nil
	}
	count := processCounts(s)
	isCounted := map[string]bool{}
	for i := range s.Reports {
		if service := s.Reports[i].Identity.Service; len(s.Channels) == 0 || s.concerns(service) {
			isCounted[service] = true
		}
	}
	for _, service := range sortedKeys(isCounted) {
		for _, color := range sdk.Colors {
			n := count(service, color)
			batches := d.Batches.Count(n)
			switch warm := time.Duration(batches) * d.Warm; {
			case n > 0 && batches == 0:
				all = append(all, Finding{Field: "deploy.batches", Text: textNothingToRestart.New(service, n, message.Color(color), d.Batches.Alive), Remedy: remedyFewerAlive.New()})
			case batches > 0 && warm >= d.Timeout:
				all = append(all, Finding{Field: "deploy.batches", Text: textBatchesTooSlow.New(batches, service, warm, d.Timeout), Remedy: remedyLongerTimeout.New()})
			}
		}
	}
	return all
}
