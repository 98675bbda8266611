package main

import (
	"context"
	"sync"
	"time"
)

const (
	// probeEvery is the duration of each sleep of the probe.
	probeEvery = 20 * time.Millisecond
	// delayWindow is the period over which the delays are added up.
	delayWindow = 10 * time.Second
)

// machineProbe measures how late a sleeping goroutine runs again. This shows whether the machine
// gives the shop enough CPU time. Its methods may be called concurrently.
type machineProbe struct {
	mu     sync.Mutex
	delays []delay // that ended in the last delayWindow
	worst  float64
}

type delay struct{ begin, end time.Time }

// startProbe starts a probe. It measures until stop is called.
func startProbe() (p *machineProbe, stop func()) {
	p = &machineProbe{}
	ctx, cancel := context.WithCancel(context.Background())
	var done sync.WaitGroup
	done.Go(func() {
		for ctx.Err() == nil {
			due := time.Now().Add(probeEvery)
			time.Sleep(probeEvery)
			p.add(delay{due, time.Now()})
		}
	})
	return p, func() { cancel(); done.Wait() }
}

func (p *machineProbe) add(d delay) {
	p.mu.Lock()
	defer p.mu.Unlock()
	from := d.end.Add(-delayWindow)
	p.delays = append(p.delays, d)
	for p.delays[0].end.Before(from) {
		p.delays = p.delays[1:]
	}
	sum := min(0, p.delays[0].begin.Sub(from)) // the first delay may begin before the window
	for _, d := range p.delays {
		sum += d.end.Sub(d.begin)
	}
	p.worst = max(p.worst, sum.Seconds()/delayWindow.Seconds())
}

// waited returns the largest part of a delayWindow, from 0 to 1, in which the probe could not run.
func (p *machineProbe) waited() float64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.worst
}
