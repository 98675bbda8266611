package sim

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/bluegreen-go/bluegreen/internal/registry/route"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Errors of a call.
var (
	errRefused    = errors.New("connection refused")
	errNoInstance = errors.New("no instance")
	errTimeout    = errors.New("timeout")
	errDead       = errors.New("the caller is dead")
)

// retries is the number of retries of a call.
const retries = 3

// call makes one call with retries, as dubbo-go's failover cluster does.
func (p *process) call(ctx context.Context, rq *request, n *node) error {
	if p.withoutSDK {
		return p.callWithRetries(rq, n, func(sub *subscription) ([]instance, string) {
			all := sub.list.All()
			if p.sim.cfg.ignoresWeights {
				return p.availableInstances(all), forwardedDecisions(ctx)
			}
			return p.pickByWeight(sub, all), forwardedDecisions(ctx)
		})
	}
	p.tracer.Wait(ctx)
	trail := tracing.FromContext(ctx)
	if trail == nil {
		ctx, trail = p.tracer.Start(ctx, nil)
	}
	if trail == nil {
		return p.callWithRetries(rq, n, func(sub *subscription) ([]instance, string) { return sub.list.All(), "" })
	}
	c := p.calls.Start(ctx, p.tracer, trail)
	defer c.End()
	return p.callWithRetries(rq, n, func(sub *subscription) ([]instance, string) {
		picked := route.Pick(c, sub.list.Among(p.availableInstances(sub.list.All()), classify))
		if d := picked.Decision; d.Crossing() || d.Reason == sdk.Late {
			rq.log("%s -> %s is %s (decided %s, instances %d)", p.id.Boot, n.service, d.Reason, d.From, len(picked.Instances))
		}
		p.sim.checker.onInstancePicked(rq, p, n.service, picked.Decision, picked.Instances)
		return picked.Instances, trail.Text()
	})
}

// callWithRetries tries instances until one answers.
func (p *process) callWithRetries(rq *request, n *node, pick func(*subscription) ([]instance, string)) error {
	err, slow := errNoInstance, false
	tried := map[instance]bool{}
	for range 1 + retries {
		list, text := pick(p.subs[n.service])
		if len(list) == 0 {
			time.Sleep(tick)
			continue
		}
		to := list[p.random("balance", len(list))]
		for range list { // prefer an instance that has not been tried yet
			if !tried[to] {
				break
			}
			to = list[p.random("balance", len(list))]
		}
		tried[to] = true
		err = p.send(rq, n, to.process, text)
		switch {
		case errors.Is(err, errRefused):
			p.mu.Lock()
			p.unavailableUntil[to.process] = time.Now().Add(100 * tick)
			p.mu.Unlock()
		case errors.Is(err, errTimeout):
			if slow = true; !rq.retriesTimeouts {
				return err
			}
		default:
			return err
		}
	}
	if slow {
		return errTimeout // caused by the callee, not by the SDK
	}
	return err
}

// availableInstances removes instances that have recently refused a connection. If no other ones are left,
// it returns all.
func (p *process) availableInstances(all []instance) []instance {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.unavailableUntil) == 0 {
		return all
	}
	var up []instance
	for _, i := range all {
		if time.Now().After(p.unavailableUntil[i.process]) {
			up = append(up, i)
		}
	}
	if len(up) == 0 {
		return all
	}
	return up
}

// pickByWeight selects one instance by the weights in the registry, as a caller without the SDK does.
func (p *process) pickByWeight(sub *subscription, all []instance) []instance {
	all = p.availableInstances(all)
	total := 0.0
	for _, i := range all {
		total += sub.weight(i)
	}
	if total == 0 {
		return all
	}
	p.mu.Lock()
	at := p.randForPurpose("balance").Float64() * total
	p.mu.Unlock()
	for _, i := range all {
		if at -= sub.weight(i); at < 0 {
			return []instance{i}
		}
	}
	return all
}

// send makes one attempt over the network.
func (p *process) send(rq *request, n *node, to *process, text string) error {
	answer := make(chan error, 1)
	there, back := p.delay("net", 2), p.delay("net", 2)
	p.sim.inFlightCalls.Go(func() {
		time.Sleep(there)
		switch {
		case p.isKilled.Load():
			answer <- errDead
		case to.refusesCalls.Load():
			answer <- errRefused
		default:
			err := to.handle(rq, n, text, !p.withoutSDK || p.sim.cfg.disabled.forwardingCallerDetection)
			if to.isKilled.Load() {
				err = errRefused
			}
			time.Sleep(back)
			answer <- err
		}
	})
	limit := time.NewTimer(40*tick + p.delay("timeout", 10))
	defer limit.Stop()
	select {
	case err := <-answer:
		return err
	case <-limit.C:
		rq.log("%s -> %s times out at the caller", p.id.Boot, to.id.Boot)
		return errTimeout
	}
}

// handle processes a received request. isDirect is the result of the check of its target.
func (p *process) handle(rq *request, n *node, text string, isDirect bool) error {
	p.inFlight.Add(1)
	defer p.inFlight.Add(-1)
	rq.recordReceiver(p, text)
	ctx := withTrace(context.Background(), rq.id)
	if p.withoutSDK {
		return p.simulateHandler(context.WithValue(ctx, forwardKey{}, text), rq, n)
	}
	if !p.sim.cfg.disabled.undecidedWorkCount {
		defer p.client.Activity().Track("", n.service).End()
	}
	var trail *tracing.Trail
	if isDirect && text != "" {
		ctx, trail = p.tracer.ReceiveDirect(ctx, text)
	} else {
		ctx, trail = p.tracer.Receive(ctx, text, text != "")
	}
	if trail.Open(p.client.Activity()) {
		defer trail.Close()
	}
	return p.simulateHandler(ctx, rq, n)
}

// simulateHandler simulates the processing time and makes the calls below a node.
func (p *process) simulateHandler(ctx context.Context, rq *request, n *node) error {
	think := p.delay("think", 3)
	if n.service == "X" && p.sim.cfg.maxSlowTicks > 0 && p.random("slow", 4) == 0 {
		think = p.delay("slow", p.sim.cfg.maxSlowTicks)
	}
	time.Sleep(think + n.extraDuration)
	if p.isKilled.Load() {
		return errDead
	}
	if p.sim.cfg.disabled.storedDecisions {
		ctx = withTrace(tracing.NewContext(ctx, nil), rq.id)
	}
	return p.callChildren(ctx, rq, n)
}

func (p *process) callChildren(ctx context.Context, rq *request, n *node) error {
	errs := make([]error, len(n.calls))
	one := func(i int) {
		c := ctx
		if p.sim.cfg.disabled.storedDecisions { // each call belongs to a separate request
			c = withTrace(ctx, rq.id^uint64(p.random("trace", 1<<30))<<20)
		}
		errs[i] = p.call(c, rq, n.calls[i])
	}
	var wg sync.WaitGroup
	for i := range n.calls {
		if n.parallel {
			wg.Go(func() { one(i) })
			continue
		}
		one(i)
	}
	wg.Wait()
	for _, err := range errs {
		if err != nil && !errors.Is(err, errTimeout) { // the caller continues after a timeout
			return fmt.Errorf("%s: %w", p.id.Boot, err)
		}
	}
	return nil
}

// startRequest starts a request in this process and runs it.
func (p *process) startRequest(rq *request) {
	ctx := withTrace(context.Background(), rq.id)
	if p.withoutSDK {
		rq.finish(p, p.callChildren(ctx, rq, rq.root))
		return
	}
	p.tracer.Wait(ctx)
	ctx, trail := p.tracer.Start(ctx, nil)
	if p.sim.cfg.disabled.decisionAtFirstProcess && trail != nil && !inChannel(p.id.Service) {
		// Send only the seed, so that the first process that knows the channel decides.
		text := fmt.Sprintf("#%d", trail.Seed())
		rq.finish(p, p.callWithoutDecision(ctx, rq, text))
		return
	}
	if trail.Open(p.client.Activity()) {
		defer trail.Close()
	}
	if !inChannel(p.id.Service) {
		p.sim.checker.onDecision(rq, trail.Decisions())
	}
	if d, _ := sdk.Find(trail.Decisions(), channelName); d.Color == sdk.Blue && p.sim.cfg.isBlueFailing {
		trail.Fail()
	}
	rq.log("%s begins with %s", p.id.Boot, trail.Text())
	rq.finish(p, p.callChildren(ctx, rq, rq.root))
}

// callWithoutDecision makes the calls of a request without a decision of this process.
func (p *process) callWithoutDecision(ctx context.Context, rq *request, text string) error {
	var wg sync.WaitGroup
	errs := make([]error, len(rq.root.calls))
	for i, n := range rq.root.calls {
		one := func() {
			if inChannel(n.service) {
				errs[i] = p.call(tracing.NewContext(ctx, nil), rq, n)
				return
			}
			errs[i] = p.callWithRetries(rq, n, func(sub *subscription) ([]instance, string) { return sub.list.All(), text })
		}
		if rq.root.parallel {
			wg.Go(one)
		} else {
			one()
		}
	}
	wg.Wait()
	for _, err := range errs {
		if err != nil && !errors.Is(err, errTimeout) {
			return err
		}
	}
	return nil
}

// runConsumersAndJobs simulates consumers and jobs. It starts requests on its own colour while the rules allow
// it.
func (p *process) runConsumersAndJobs() {
	for {
		select {
		case <-p.stopConsumers:
			return
		case <-time.After(5*tick + p.delay("starter", 20)):
		}
		p.sim.activeConsumerRequests.Add(1)
		if p.mayStartWork() {
			rq := p.sim.newRequest("mq", consumerCallGraph(p.id.Service, p))
			rq.recordReceiver(p, "")
			p.startRequest(rq)
		}
		p.sim.activeConsumerRequests.Add(-1)
	}
}

func (p *process) mayStartWork() bool {
	rules, from := p.client.Rules(), sdk.Consuming
	if p.sim.cfg.disabled.consumerStageCheck {
		from = sdk.Registered
	}
	return p.sim.isTrafficRunning.Load() && !p.refusesCalls.Load() && rules.Origin() != sdk.NotLoaded && rules.StageOf(p.id.Service, p.id.Color) >= from
}

type forwardKey struct{}

// forwardedDecisions returns the decisions that a process without the SDK passes on.
func forwardedDecisions(ctx context.Context) string {
	text, _ := ctx.Value(forwardKey{}).(string)
	return text
}

// withTrace adds a trace to the context that depends only on the id, so that a seed can be
// replayed.
func withTrace(ctx context.Context, id uint64) context.Context {
	var t trace.TraceID
	binary.BigEndian.PutUint64(t[:8], id*0x9e3779b97f4a7c15+1)
	binary.BigEndian.PutUint64(t[8:], id+1)
	return trace.ContextWithSpanContext(ctx, trace.NewSpanContext(trace.SpanContextConfig{TraceID: t, SpanID: [8]byte{1}}))
}
