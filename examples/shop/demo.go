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

	"github.com/bluegreen-go/bluegreen/examples/shop/internal/tally"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// callRateWithoutSDK is the number of calls per second of the caller without the SDK.
const callRateWithoutSDK = 20

// demo is one run of the release with all its parts.
type demo struct {
	backend   *backend
	processes *processGroup
	collector *tally.Collector
	view      *view
	profile   loadProfile
	counters  sdkCounters
	panelAddr string // address of the panel, or "" for no panel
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
	b, err := openBackend(o.nacosAddr, o.nameServerAddr, o.runID, dir)
	if err != nil {
		return v, err
	}
	defer func() { err = errors.Join(err, b.close(context.WithoutCancel(ctx))) }()
	d := &demo{backend: b, collector: tally.NewCollector(channelsByService(), correctPrice), profile: normalProfile, panelAddr: o.panelAddr}
	d.collector.SetSubscribers(subscribers...)
	if o.fast {
		d.profile = fastProfile
	}
	if o.nacosAddr != "" {
		d.profile = d.profile.forRealServers()
	}
	base := childSpec{
		Nacos: b.nacosAddr, NameServer: b.nameServer, RulesGroup: b.rulesGroup, RegistryGroup: b.registryGroup,
		Dir: filepath.Join(dir, "children"), Rate: callRateWithoutSDK, SettlementInterval: d.profile.settlementInterval, Verbose: o.verbose,
	}
	d.processes = newProcessGroup(exe, base, d.handleChildEvent, cancel)
	d.view = newView(os.Stdout, d, o.verbose)
	steps, err := releaseSteps()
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
		v = d.collector.Verdict(expectedResults(steps, d.profile), d.registryWrites(), time.Since(began), finished)
		v.CPUWaitRatio = probe.worstWaitRatio()
		d.view.showVerdict(v)
	}
	judge(d.runRelease(ctx, steps, func() { judge(nil) }))
	return v, nil
}

// runRelease starts the shop and its load, runs the steps, and stops all processes. With the panel, it
// calls over after the steps and keeps the shop running until ctx ends.
func (d *demo) runRelease(ctx context.Context, steps []step, over func()) (err error) {
	defer d.view.close()
	d.view.start(fmt.Sprintf("%s, groups %s and %s", d.backend.describe(), d.backend.rulesGroup, d.backend.registryGroup), steps)
	operator, closeOperator, err := openOperator(d.backend, d.collector.RecordPublish, d.handleStoreEvent)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, closeOperator(context.WithoutCancel(ctx))) }()
	brokers, err := rmq.NewAdmin([]string{d.backend.nameServer}, primitive.Credentials{})
	if err != nil {
		return err
	}
	defer brokers.Close()
	if d.panelAddr != "" {
		p, err := openPanel(ctx, d.panelAddr, operator, brokers, d)
		if err != nil {
			return err
		}
		defer func() { _ = p.close() }()
		d.view.showMessage("the panel is at " + p.address)
	}
	defer func() { err = errors.Join(err, d.processes.stopAll()) }()
	if err := prepareMessages(ctx, brokers); err != nil {
		return fmt.Errorf("failed to create the topic and consumer groups: %w", err)
	}
	if err := d.processes.startServices(ctx, func(service, sdk.Color) bool { return true }, stableVersion); err != nil {
		return err
	}
	listener, err := d.processes.start(roleSubscriber, analytics, sdk.Neutral, stableVersion)
	if err != nil {
		return err
	}
	if err := waitReady(ctx, listener); err != nil {
		return err
	}
	gateway, err := d.processes.start(roleGateway, "gateway", sdk.Neutral, stableVersion)
	if err != nil {
		return err
	}
	if err := waitReady(ctx, gateway); err != nil {
		return err
	}
	l := newLoadGenerator(gateway.spec.Port, d.profile, d.collector)
	if err := l.warmUp(ctx); err != nil {
		return err
	}
	d.collector.StartJobCheck(describeSettlementJob(d.profile.settlementInterval))
	if _, err := d.processes.start(roleCallerWithoutSDK, "plain", sdk.Neutral, stableVersion); err != nil {
		return err
	}
	loading, endLoad := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() { l.run(loading) })
	defer wg.Wait()
	defer endLoad()
	play := &releaseDriver{store: operator, processes: d.processes, collector: d.collector, profile: d.profile, onStep: d.view.showStep, onVerdict: d.view.showMessage, setFullLoad: l.isAtFullRate.Store}
	if err := play.prepareChannels(ctx); err != nil {
		return fmt.Errorf("failed to prepare the channels: %w", err)
	}
	if err := migrateConsumerGroups(ctx, operator, brokers, d.view.showMigrationEvent); err != nil {
		return fmt.Errorf("failed to migrate the consumer groups: %w", err)
	}
	if err := play.runPlan(ctx, steps); err != nil {
		return err
	}
	endLoad()
	wg.Wait()
	// Stop the caller without the SDK, too. Its messages must arrive while the subscribers are
	// still running.
	if err := d.processes.stop(func(p *process) bool { return p.spec.Role == roleCallerWithoutSDK }); err != nil {
		return err
	}
	if err := play.waitUntil(ctx, messageTimeout, "all messages to be handled", d.collector.AreAllMessagesHandled); err != nil {
		return err
	}
	if err := play.waitUntil(ctx, settlementTimeout, "the last run of the settlement job", d.collector.HaveAllShardsStarted); err != nil || d.panelAddr == "" {
		return err
	}
	d.view.close()
	over()
	d.view.showMessage("the shop keeps running for the panel; press Ctrl-C to stop it")
	<-ctx.Done()
	return nil
}

// Time limits for the end of the run.
const (
	messageTimeout    = 60 * time.Second
	settlementTimeout = 30 * time.Second
)

// handleStoreEvent shows an event of the operator in the view. It reports aborts to the collector.
func (d *demo) handleStoreEvent(e store.Event) {
	if p, ok := e.(store.Published); ok && strings.HasPrefix(p.Step, string(actionAbort)) {
		d.collector.RecordAbortPublish(time.Now())
	}
	d.view.showStoreEvent(e)
}

// handleChildEvent passes an event of a child to the collector.
func (d *demo) handleChildEvent(p *process, e event) {
	if len(e.Received) > 0 {
		times := make([]time.Time, len(e.Received))
		for i, t := range e.Received {
			times[i] = time.UnixMicro(t)
		}
		p.callCount.Add(int64(len(times)))
		d.collector.RecordCalls(p.spec.Service, p.color, times)
	}
	d.collector.RecordSentMessages(e.Sent, p.spec.Role == roleCallerWithoutSDK)
	d.collector.RecordHandledMessages(p.spec.Service, p.color, toTallyDeliveries(e.Handled))
	d.collector.RecordShardRuns(p.name(), p.color, e.Ran)
	if e.Plain != nil {
		var err error
		if e.Plain.Err != "" {
			err = errors.New(e.Plain.Err)
		}
		d.collector.EndRequest(d.collector.BeginRequest(true), e.Plain.Tree, err)
	}
	if d.counters.add(p, e) {
		d.collector.SetCrossingReasons(d.counters.crossingsByReason())
	}
}

// registryWrites returns the registry writes from the journal of the devstack or, with a real server, from
// the counters of the processes.
func (d *demo) registryWrites() []tally.RegistryWrite {
	if seen, ok := d.backend.registryWrites(); ok {
		return seen
	}
	return d.counters.registryWrites()
}
