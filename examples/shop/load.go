package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/examples/shop/internal/tally"
)

// maxInFlight is the maximum number of in-flight requests. If it is reached, the load waits. This
// does not happen in a normal run.
const maxInFlight = 256

// loadGenerator sends requests to the gateway at the rate of its profile, without waiting for the answers.
type loadGenerator struct {
	gatewayURL   string // address of the gateway
	profile      loadProfile
	isAtFullRate atomic.Bool // use profile.fullRate instead of profile.idleRate
	client       *http.Client
	collector    *tally.Collector
}

func newLoadGenerator(port int, pace loadProfile, collect *tally.Collector) *loadGenerator {
	return &loadGenerator{
		gatewayURL: "http://" + net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) + "/",
		profile:    pace, collector: collect,
		client: &http.Client{
			Timeout:   (callRetries + 1) * callTimeout * 2,
			Transport: &http.Transport{MaxIdleConnsPerHost: maxInFlight},
		},
	}
}

// run sends requests until ctx ends, and waits for the last answers.
func (l *loadGenerator) run(ctx context.Context) {
	var wg sync.WaitGroup
	defer l.client.CloseIdleConnections()
	defer wg.Wait()
	places := make(chan struct{}, maxInFlight)
	tick := time.NewTicker(max(time.Millisecond, time.Second/time.Duration(l.profile.fullRate)))
	defer tick.Stop()
	sent, due, last := 0, 0.0, time.Now()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		rate := float64(l.profile.idleRate)
		if l.isAtFullRate.Load() {
			rate = float64(l.profile.fullRate)
		}
		now := time.Now()
		// Limit the requests that are sent at once after the machine was busy.
		due = min(due+now.Sub(last).Seconds()*rate, rate/4)
		last = now
		for ; due >= 1; due-- {
			places <- struct{}{}
			operation := operationQuote
			if sent%l.profile.requestsPerPurchase == 0 {
				operation = operationPurchase
			}
			sent++
			wg.Go(func() {
				r := l.collector.BeginRequest(false)
				tree, err := l.sendRequest(operation)
				l.collector.EndRequest(r, tree, err)
				<-places
			})
		}
	}
}

// sendRequest sends one request. It does not stop when the load ends.
func (l *loadGenerator) sendRequest(operation string) (*tally.CallNode, error) {
	res, err := l.client.Get(l.gatewayURL + operation)
	if err != nil {
		return nil, err
	}
	defer func() { _ = res.Body.Close() }()
	body, err := io.ReadAll(res.Body)
	if err != nil {
		return nil, err
	}
	if res.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s: %s", operation, res.Status, body)
	}
	return tally.Decode(string(body))
}

// warmUp waits until 20 consecutive purchases have succeeded. A failure after startTimeout is an error.
func (l *loadGenerator) warmUp(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	var last error
	for good := 0; good < 20; {
		if _, last = l.sendRequest(operationPurchase); last == nil {
			good++
			continue
		}
		good = 0
		select {
		case <-ctx.Done():
			return fmt.Errorf("warm-up requests to the shop keep failing: %w", last)
		case <-time.After(100 * time.Millisecond):
		}
	}
	return nil
}
