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

// load sends requests to the gateway at the rate of its pace, without waiting for the answers.
type load struct {
	base    string // address of the gateway
	pace    pace
	full    atomic.Bool // the rate is pace.rate instead of pace.idle
	client  *http.Client
	collect *tally.Collector
}

func newLoad(port int, pace pace, collect *tally.Collector) *load {
	return &load{
		base: "http://" + net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) + "/",
		pace: pace, collect: collect,
		client: &http.Client{
			Timeout:   (retries + 1) * callTimeout * 2,
			Transport: &http.Transport{MaxIdleConnsPerHost: maxInFlight},
		},
	}
}

// run sends requests until ctx ends, and waits for the last answers.
func (l *load) run(ctx context.Context) {
	var wg sync.WaitGroup
	defer l.client.CloseIdleConnections()
	defer wg.Wait()
	places := make(chan struct{}, maxInFlight)
	tick := time.NewTicker(max(time.Millisecond, time.Second/time.Duration(l.pace.rate)))
	defer tick.Stop()
	sent, due, last := 0, 0.0, time.Now()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		rate := float64(l.pace.idle)
		if l.full.Load() {
			rate = float64(l.pace.rate)
		}
		now := time.Now()
		// Limit the requests that are sent at once after the machine was busy.
		due = min(due+now.Sub(last).Seconds()*rate, rate/4)
		last = now
		for ; due >= 1; due-- {
			places <- struct{}{}
			operation := quote
			if sent%l.pace.every == 0 {
				operation = purchase
			}
			sent++
			wg.Go(func() {
				r := l.collect.Begin(false)
				tree, err := l.ask(operation)
				l.collect.End(r, tree, err)
				<-places
			})
		}
	}
}

// ask sends one request. It does not stop when the load ends.
func (l *load) ask(operation string) (*tally.Node, error) {
	res, err := l.client.Get(l.base + operation)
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

// warmUp waits until 20 consecutive purchases have succeeded. A failure after startLimit is an error.
func (l *load) warmUp(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	var last error
	for good := 0; good < 20; {
		if _, last = l.ask(purchase); last == nil {
			good++
			continue
		}
		good = 0
		select {
		case <-ctx.Done():
			return fmt.Errorf("the shop does not answer: %w", last)
		case <-time.After(100 * time.Millisecond):
		}
	}
	return nil
}
