package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/examples/shop/internal/tally"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// plainRate is the number of calls per second of the caller without the SDK.
const plainRate = 20

// demo is one run of the release with all its parts.
type demo struct {
	backend *backend
	fleet   *processGroup
	collect *tally.Collector
	view    *view
	pace    pace
	counts  counts
	panel   string // address of the panel, or "" for no panel
}

// runDemo runs the release and returns the verdict. If it returns an error, there is no verdict.
func runDemo(ctx context.Context, cancel context.CancelCauseFunc, o options) (v tally.Verdict, err error) {
	if !o.verbose { // log messages of the SDK in this process would disturb the view
		slog.SetDefault(slog.New(slog.DiscardHandler))
	}
	dir, err := os.MkdirTemp("", "bluegreen-shop-")
	if err != nil {
		return v, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	exe, err := os.Executable()
	if err != nil {
		return v, err
	}
	b, err := openBackend(o.nacos, o.rocketmq, o.id, dir)
	if err != nil {
		return v, err
	}
	defer func() { err = errors.Join(err, b.close(context.WithoutCancel(ctx))) }()
	d := &demo{backend: b, collect: tally.NewCollector(channelsOf(), price), pace: normal, panel: o.panel}
	d.collect.Subscribers(subscribers...)
	if o.fast {
		d.pace = fast
	}
	if o.nacos != "" {
		d.pace = d.pace.forRealServers()
	}
	base := childSpec{
		Nacos: b.addr, NameServer: b.nameServer, RulesGroup: b.rulesGroup, RegistryGroup: b.registryGroup,
		Dir: filepath.Join(dir, "children"), Rate: plainRate, Settle: d.pace.settle, Verbose: o.verbose,
	}
	d.fleet = newFleet(exe, base, d.on, cancel)
	d.view = newView(os.Stdout, d, o.verbose)
	steps, err := release()
	if err != nil {
		return v, err
	}
	probe, endProbe := startProbe()
	defer endProbe()
	began, evaluated := time.Now(), false
	judge := func(finished error) {
		if evaluated {
			return
		}
		evaluated = true
		if cause := context.Cause(ctx); cause != nil {
			finished = cause
		}
		v = d.collect.Verdict(expect(steps, d.pace), d.writes(), time.Since(began), finished)
		v.CPUWait = probe.waited()
		d.view.verdict(v)
	}
	judge(d.release(ctx, steps, func() { judge(nil) }))
	return v, nil
}

// release starts the shop and its load, runs the steps, and stops all processes. With the panel, it
// calls over after the steps and keeps the shop running until ctx ends.
func (d *demo) release(ctx context.Context, steps []step, over func()) (err error) {
	defer d.view.close()
	d.view.start(fmt.Sprintf("%s, groups %s and %s", d.backend.name(), d.backend.rulesGroup, d.backend.registryGroup), steps)
	operator, closeOperator, err := openOperator(d.backend, d.collect.Published, d.event)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, closeOperator(context.WithoutCancel(ctx))) }()
	brokers, err := rmq.NewAdmin([]string{d.backend.nameServer}, primitive.Credentials{})
	if err != nil {
		return err
	}
	defer brokers.Close()
	if d.panel != "" {
		p, err := openPanel(ctx, d.panel, operator, brokers, d)
		if err != nil {
			return err
		}
		defer func() { _ = p.close() }()
		d.view.showMessage("the panel is at " + p.address)
	}
	defer func() { err = errors.Join(err, d.fleet.stopAll()) }()
	if err := prepareMessages(ctx, brokers); err != nil {
		return fmt.Errorf("messages: %w", err)
	}
	if err := d.fleet.startServices(ctx, func(service, sdk.Color) bool { return true }, stable); err != nil {
		return err
	}
	listener, err := d.fleet.start(roleListen, analytics, sdk.Neutral, stable)
	if err != nil {
		return err
	}
	if err := waitReady(ctx, listener); err != nil {
		return err
	}
	gateway, err := d.fleet.start(roleGateway, "gateway", sdk.Neutral, stable)
	if err != nil {
		return err
	}
	if err := waitReady(ctx, gateway); err != nil {
		return err
	}
	l := newLoad(gateway.spec.Port, d.pace, d.collect)
	if err := l.warmUp(ctx); err != nil {
		return err
	}
	d.collect.Schedule(settlementOf(d.pace.settle))
	if _, err := d.fleet.start(rolePlain, "plain", sdk.Neutral, stable); err != nil {
		return err
	}
	loading, endLoad := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() { l.run(loading) })
	defer wg.Wait()
	defer endLoad()
	play := &director{store: operator, fleet: d.fleet, collect: d.collect, pace: d.pace, onStep: d.view.step, onVerdict: d.view.showMessage, fullLoad: l.full.Store}
	if err := play.prepare(ctx); err != nil {
		return fmt.Errorf("prepare: %w", err)
	}
	if err := handOver(ctx, operator, brokers, d.view.handover); err != nil {
		return fmt.Errorf("hand over messages: %w", err)
	}
	if err := play.play(ctx, steps); err != nil {
		return err
	}
	endLoad()
	wg.Wait()
	// Stop the caller without the SDK, too. Its messages must arrive while the subscribers are
	// still running.
	if err := d.fleet.stop(func(p *process) bool { return p.spec.Role == rolePlain }); err != nil {
		return err
	}
	if err := play.await(ctx, messageLimit, "the last messages", d.collect.Delivered); err != nil {
		return err
	}
	if err := play.await(ctx, settlementLimit, "a last settlement", d.collect.Settled); err != nil || d.panel == "" {
		return err
	}
	d.view.close()
	over()
	d.view.showMessage("the shop stays up for the panel; interrupt to stop")
	<-ctx.Done()
	return nil
}

// Time limits for the end of the run.
const (
	messageLimit    = 60 * time.Second
	settlementLimit = 30 * time.Second
)

// event shows an event of the operator in the view. It reports aborts to the collector.
func (d *demo) event(e store.Event) {
	if p, ok := e.(store.Published); ok && strings.HasPrefix(p.Step, string(abort)) {
		d.collect.Aborted(time.Now())
	}
	d.view.event(e)
}

// on passes an event of a child to the collector.
func (d *demo) on(p *process, e event) {
	if len(e.Received) > 0 {
		times := make([]time.Time, len(e.Received))
		for i, t := range e.Received {
			times[i] = time.UnixMicro(t)
		}
		p.served.Add(int64(len(times)))
		d.collect.Received(p.spec.Service, p.color, times)
	}
	d.collect.Sent(e.Sent, p.spec.Role == rolePlain)
	d.collect.Handled(p.spec.Service, p.color, deliveries(e.Handled))
	d.collect.Ran(p.name(), p.color, e.Ran)
	if e.Plain != nil {
		var err error
		if e.Plain.Err != "" {
			err = errors.New(e.Plain.Err)
		}
		d.collect.End(d.collect.Begin(true), e.Plain.Tree, err)
	}
	if d.counts.add(p, e) {
		d.collect.Reasons(d.counts.reasons())
	}
}

// writes returns the registry writes from the journal of the devstack or, with a real server, from
// the counters of the processes.
func (d *demo) writes() []tally.Write {
	if seen, ok := d.backend.writes(); ok {
		return seen
	}
	return d.counts.registryWrites()
}
