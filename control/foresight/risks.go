package foresight

import (
	"fmt"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// manySteps is the number of weight changes above which Look reports a risk. Some callers without
// the SDK make new connections after each change.
const manySteps = 10

// overload is the highest acceptable increase of a colour's load. At 2, one colour serves as much
// as both colours serve together at 1:1.
const overload = 2.0

func risks(p *plan.Plan, e Estate) []Risk {
	found := channelRisks(p, e)
	found = append(found, holdRisks(p, e.Jitter)...)
	found = append(found, deployRisks(p, e)...)
	found = append(found, plainRisks(p)...)
	return append(found, loadRisks(p, e)...)
}

func channelRisks(p *plan.Plan, e Estate) []Risk {
	if e.Channel == nil {
		return nil
	}
	found := serviceRisks(p, e)
	if e.Channel.IsActive() {
		found = append(found, Risk{"channel", "a release runs in it: apply refuses until it is over", "apply --wait 1h, or apply --replace if that release is aborted or paused"})
	}
	if e.HasGroups {
		found = append(found, Risk{"ramp", fmt.Sprintf("with its first share, however small, %s gets the whole backlog of its consumer groups", p.First), "if bluegreen mq status shows one, pause before the ramp until the old code has worked it off"})
	}
	return found
}

// holdRisks returns the risks of hold times that are too short to observe the new code.
func holdRisks(p *plan.Plan, jitter time.Duration) []Risk {
	var found []Risk
	for _, r := range []struct {
		field string
		ramp  plan.Ramp
	}{{"drain", p.Drain}, {"ramp", p.Ramp}, {"balance", p.Balance}} {
		if len(r.ramp.Steps) > 0 && !r.ramp.Manual && r.ramp.Hold < jitter {
			found = append(found, Risk{r.field + ".hold", fmt.Sprintf("%s is shorter than the random delay of up to %s before processes change their weights: callers without the SDK do not follow step by step", r.ramp.Hold, jitter), "hold at least as long"})
		}
	}
	switch {
	case len(p.Ramp.Steps) == 0:
		found = append(found, Risk{"ramp.steps", "there are none: the new code gets everything at once", "ramp: {steps: doubling, hold: auto}"})
	case p.Ramp.Hold+p.Ramp.MaxHold == 0 && !p.Ramp.Manual:
		found = append(found, Risk{"ramp.hold", "the steps follow without a pause: there is no time to see if the new code works", "hold: auto, or manual: true"})
	}
	if p.Verify.Hold+p.Verify.MaxHold == 0 && !p.Verify.Manual {
		found = append(found, Risk{"verify", "there is no pause and no manual acceptance before the old code is replaced", "manual: true, or hold: auto"})
	}
	return found
}

func deployRisks(p *plan.Plan, e Estate) (found []Risk) {
	if p.Deploy.Warm >= p.Deploy.Timeout {
		return []Risk{{"deploy.warm", fmt.Sprintf("%s is as long as the timeout of %s: every deployment fails", p.Deploy.Warm, p.Deploy.Timeout), "a longer timeout"}}
	}
	if p.Deploy.Batches == nil {
		return nil
	}
	for _, service := range sortedKeys(e.Processes) {
		for _, c := range sdk.Colors {
			n := e.Processes[service].Of(c)
			batches := p.Deploy.Batches.Count(n)
			switch warm := time.Duration(batches) * p.Deploy.Warm; {
			case n > 0 && batches == 0:
				found = append(found, Risk{"deploy.batches", fmt.Sprintf("%s has %d %s processes, and %s must stay: none can be restarted", service, n, c, p.Deploy.Batches.Alive), "a smaller alive"})
			case batches > 0 && warm >= p.Deploy.Timeout:
				found = append(found, Risk{"deploy.batches", fmt.Sprintf("%d batches of %s are warm after %s at least, the timeout is %s: the deployment fails", batches, service, warm, p.Deploy.Timeout), "a longer timeout"})
			}
		}
	}
	return found
}

// plainRisks returns the risks for callers without the SDK, which use only the weights of
// instances.
func plainRisks(p *plan.Plan) []Risk {
	found := []Risk{{"", fmt.Sprintf("callers without the SDK that read only an instance's weight, not its metadata, send up to %s of their calls to %s between its opening and its first share: no instance weighs less than 1 of 100",
		percentOf(1, full+1), p.First), "put the SDK into them, or see WithFullWeight in docs/registry.md"}}
	steps := 0
	var off []string
	for _, s := range p.Steps() {
		if s.Kind != plan.Share {
			continue
		}
		steps++
		ch := blank(p, []string{"service"})
		ch.State, ch.Share = sdk.Active, s.Share
		color := sdk.Blue
		if s.Share.Blue > s.Share.Green {
			color = sdk.Green
		}
		own, plain := s.Share.Of(color), PlainWeight(ch, color)
		want := float64(own) / float64(s.Share.Blue+s.Share.Green)
		got := float64(plain) / float64(plain+full)
		if own > 0 && (got > 1.2*want || got < want/1.2) {
			off = append(off, fmt.Sprintf("%s in place of %s at step %q", percentOf(plain, plain+full), percentOf(own, s.Share.Blue+s.Share.Green), s))
		}
	}
	if len(off) > 0 {
		found = append(found, Risk{"", "weights are whole numbers of 100, so callers without the SDK send another share: " + strings.Join(off, "; "), ""})
	}
	if steps > manySteps {
		found = append(found, Risk{"", fmt.Sprintf("%d changes of weights: callers without the SDK make new connections with each", steps), "fewer steps"})
	}
	return found
}

// loadRisks returns the risks for the colour that serves all requests while the other one is
// drained.
func loadRisks(p *plan.Plan, e Estate) []Risk {
	var found []Risk
	if e.Channel == nil {
		return nil
	}
	for _, service := range e.Channel.Services {
		n, known := e.Processes[service]
		for _, c := range sdk.Colors {
			if declared := p.Replicas[service+"/"+c.String()]; declared > 0 {
				n = n.With(c, declared)
			} else if declared := p.Replicas[service]; declared > 0 {
				n = n.With(c, declared)
			}
		}
		if neutral := e.Neutral[service]; neutral > 0 {
			found = append(found, Risk{"", fmt.Sprintf("%d processes of %s have no colour: they are never drained, and the release does not begin", neutral, service), "give them BLUE_GREEN_COLOR"})
		}
		for _, c := range sdk.Colors {
			stays, goes := n.Of(c), n.Of(c.Other())
			switch {
			case stays == 0 && known:
				found = append(found, Risk{"", fmt.Sprintf("no %s process of %s reports: no process serves requests while %s is drained", c, service, c.Other()),
					fmt.Sprintf("start one with BLUE_GREEN_COLOR=%s, or take %s out of the channel", c, service)})
			case stays > 0 && float64(stays+goes)/float64(stays) > overload:
				found = append(found, Risk{"", fmt.Sprintf("while %s is drained, %d %s processes of %s serve what %d serve now: %.1f times the load of each", c.Other(), stays, c, service, stays+goes, float64(stays+goes)/float64(stays)),
					"halves of the same size"})
			}
		}
	}
	return found
}

func percentOf(part, whole int) string {
	p := 100 * float64(part) / float64(max(whole, 1))
	return strings.TrimSuffix(strings.TrimRight(fmt.Sprintf("%.2f", p), "0"), ".") + "%"
}
