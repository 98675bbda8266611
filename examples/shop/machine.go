package main

import (
	"context"
	"sync"
	"time"
)

const (
	// probeInterval is the duration of each sleep of the probe.
	probeInterval = 20 * time.Millisecond
	// delayWindow is the period over which the delays are added up.
	delayWindow = 10 * time.Second
)

// cpuWaitProbe measures how late a sleeping goroutine runs again. This shows whether the machine
// gives the shop enough CPU time. Its methods may be called concurrently.
type cpuWaitProbe struct {
	mu           sync.Mutex
	delays       []wakeupDelay // that ended in the last delayWindow
	maxWaitRatio float64
}

type wakeupDelay struct{ begin, end time.Time }

// startProbe starts a probe. It measures until stop is called.
func startProbe() (p *cpuWaitProbe, stop func()) {
	p = &cpuWaitProbe{}
	ctx, cancel := context.WithCancel(context.Background())
	var done sync.WaitGroup
	done.Go(func() {
		for ctx.Err() == nil {
			due := time.Now().Add(probeInterval)
			time.Sleep(probeInterval)
			p.add(wakeupDelay{due, time.Now()})
		}
	})
	return p, func() { cancel(); done.Wait() }
}

func (p *cpuWaitProbe) add(d wakeupDelay) {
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
	p.maxWaitRatio = max(p.maxWaitRatio, sum.Seconds()/delayWindow.Seconds())
}

// worstWaitRatio returns the largest part of a delayWindow, from 0 to 1, in which the probe could not run.
func (p *cpuWaitProbe) worstWaitRatio() float64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.maxWaitRatio
}
