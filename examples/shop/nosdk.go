package main

import (
	"context"
	"sync"
	"time"

	"dubbo.apache.org/dubbo-go/v3"
	"dubbo.apache.org/dubbo-go/v3/graceful_shutdown"

	"github.com/bluegreen-go/bluegreen/examples/shop/internal/tally"
)

// runCallerWithoutSDK runs a caller without the SDK: plain dubbo-go, which follows only the registry. It calls
// order at a low, constant rate. One call in four is a purchase.
func runCallerWithoutSDK(ctx context.Context, spec childSpec) error {
	ins, err := newInstance(spec, dubbo.WithShutdown(graceful_shutdown.WithoutInternalSignal()))
	if err != nil {
		return err
	}
	stubs, err := newStubs(ins, []string{"order"})
	if err != nil {
		return err
	}
	report := newReporter()
	reduceRocketMQLogging()
	producer, err := newProducer(spec)
	if err != nil {
		return err
	}
	defer func() { _ = producer.Shutdown() }()
	placed := newOrderSender(producer, report) // its messages have no colour, so the base groups handle them
	reporting, stop := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() { report.run(reporting, nil) })
	defer wg.Wait()
	defer stop()
	report.send(event{Ready: true})
	tick := time.NewTicker(time.Second / time.Duration(max(1, spec.Rate)))
	defer tick.Stop()
	for n := 0; ; n++ {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		operation := operationQuote
		if n%4 == 0 {
			operation = operationPurchase
			if err := placed.send(context.Background()); err != nil {
				report.send(event{Plain: &callResult{Err: "producer without the SDK: " + err.Error()}})
			}
		}
		report.send(event{Plain: callWithoutSDK(stubs["order"], operation)})
	}
}

// callWithoutSDK makes one call. The call continues when the process is told to stop.
func callWithoutSDK(order *stub, operation string) *callResult {
	text, err := order.Call(context.Background(), operation)
	if err != nil {
		return &callResult{Err: "caller without the SDK: " + err.Error()}
	}
	tree, err := tally.Decode(text)
	if err != nil {
		return &callResult{Err: err.Error()}
	}
	return &callResult{Tree: tree}
}
