// Package lostcolor has the circuit breaker for a colour of a service that Nacos has lost, and that callers retain.
package lostcolor

import (
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

const (
	// colorCount is the length of an array with an [outcome.Color] as its index.
	colorCount = 3
	// maxLossDelay is how long Nacos may still list a process after a fault. It needs three minutes if the fault also
	// hits the server of that process. Failures that have begun earlier have another cause.
	maxLossDelay = 4 * time.Minute
	// maxProbeInterval ends the backoff of the probes.
	maxProbeInterval = 30 * time.Second
	// callsPerProbe limits the part of the calls that are probes, for a caller with little traffic.
	callsPerProbe = 20
	// lostColorMemory is how long the score of a lost colour lasts without any call for that colour.
	lostColorMemory = 5 * time.Minute
	// minUpdateInterval limits the work of a caller with many lists, each of which asks for updates.
	minUpdateInterval = 500 * time.Millisecond
)

// Loss is a colour of a service that a caller retains although Nacos has lost it.
type Loss struct {
	Service        string
	Color          outcome.Color
	HasAlternative bool // the caller has an enabled instance of the other colour
}

// Breaker decides whether a caller avoids a lost colour, because nearly all calls to it fail. It uses the score of
// the brake. The zero value is ready to use, and its methods may be called concurrently.
//
// A service is named as in an [outcome.Attempt]: several services behind one list are separated by commas.
type Breaker struct {
	services atomic.Pointer[map[string]*calledService] // immutable; only services with a failed call

	mu         sync.Mutex // held to add a service, and for the fields below and each colorHealth
	lostByList map[any][]Loss
	updatedAt  time.Time
}

// calledService has the calls to each colour of one service.
type calledService [colorCount]struct {
	succeeded, failed, diverted atomic.Int64 // since the last update
	isAvoided                   atomic.Bool
	hasProbe                    atomic.Bool // the next call goes to the colour that the other calls do not use
	health                      colorHealth
}

// colorHealth is what a caller knows about its calls to one colour of a service.
type colorHealth struct {
	outcome.FailureScore
	failingSince    time.Time // zero unless the score has reached its limit, and has stayed above 0
	hasFailedInLoss bool      // the failures have begun with a loss of the colour, or after it
	lastCall        time.Time // includes diverted calls

	probeAt            time.Time
	divertedSinceProbe int64
}

// observe adds the calls since the last update. diverted counts those that went to the other colour instead.
func (h *colorHealth) observe(now time.Time, calls outcome.Counts, diverted int64, isLost bool) {
	isOutdated := now.Sub(h.LastFailure) >= outcome.FaultMemory
	if isLost { // probes can be rare
		isOutdated = now.Sub(h.lastCall) >= lostColorMemory
	}
	if isOutdated {
		*h = colorHealth{}
	}
	if h.Add(now, calls); h.Score <= 0 {
		*h = colorHealth{}
		return
	}
	if calls.Ended+diverted > 0 {
		h.lastCall = now
	}
	if h.failingSince.IsZero() && h.IsAtLimit() {
		h.failingSince, h.probeAt = now, now
	}
	h.hasFailedInLoss = h.hasFailedInLoss || isLost && h.isFailing() && now.Sub(h.failingSince) <= maxLossDelay
	h.divertedSinceProbe += diverted
}

func (h *colorHealth) isFailing() bool { return !h.failingSince.IsZero() }

// isKnownToFail reports whether recent calls prove the fault.
func (h *colorHealth) isKnownToFail(now time.Time) bool {
	return h.isFailing() && now.Sub(h.LastFailure) < outcome.FaultMemory
}

// needsRetest reports whether a failing colour should get a call of the lost one, because it may work again. Without a
// share it would get none. The call would fail anyway, so there is no backoff.
func (h *colorHealth) needsRetest(now time.Time) bool {
	return now.Sub(h.LastFailure) >= outcome.ProbeInterval
}

// takeProbe reports whether the next call is a probe. Each probe risks the request of a user, so the interval doubles
// while they fail. A probe that has succeeded is followed by another one at once.
func (h *colorHealth) takeProbe(now time.Time, calls outcome.Counts) bool {
	interval := min(max(h.probeAt.Sub(h.failingSince), outcome.ProbeInterval), maxProbeInterval)
	isDue := now.Sub(h.probeAt) >= interval && h.divertedSinceProbe >= callsPerProbe-1
	if !isDue && (calls.Ended == 0 || calls.Failed > 0) {
		return false
	}
	h.probeAt, h.divertedSinceProbe = now, 0
	return true
}

func (b *Breaker) all() map[string]*calledService {
	if all := b.services.Load(); all != nil {
		return *all
	}
	return nil
}

// Count counts one attempt of a call. It allocates only for the first failure of a service.
func (b *Breaker) Count(service string, color outcome.Color, hasFailed bool) {
	switch s := b.all()[service]; {
	case hasFailed && s == nil:
		b.addService(service)[color].failed.Add(1)
	case hasFailed:
		s[color].failed.Add(1)
	case s != nil:
		s[color].succeeded.Add(1)
	}
}

func (b *Breaker) addService(service string) *calledService {
	b.mu.Lock()
	defer b.mu.Unlock()
	if s := b.all()[service]; s != nil {
		return s
	}
	s := &calledService{}
	all := map[string]*calledService{strings.Clone(service): s}
	maps.Copy(all, b.all())
	b.services.Store(&all)
	return s
}

// Set replaces the lost colours of one list of instances. It keeps the slice. list is any comparable key.
func (b *Breaker) Set(list any, lost []Loss) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(lost) == 0 {
		delete(b.lostByList, list)
		return
	}
	if b.lostByList == nil {
		b.lostByList = map[any][]Loss{}
	}
	b.lostByList[list] = lost
}

// Update adds the new calls to the scores, and decides which colours the caller avoids. Call it at least once a second.
func (b *Breaker) Update(now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if now.Sub(b.updatedAt) < minUpdateInterval {
		return
	}
	b.updatedAt = now
	for name, s := range b.all() {
		var calls [colorCount]outcome.Counts
		var hasAlternative [colorCount]bool
		for color := outcome.Color(1); color < colorCount; color++ {
			c, isLost := &s[color], false
			failed := c.failed.Swap(0)
			calls[color] = outcome.Counts{Ended: failed + c.succeeded.Swap(0), Failed: failed}
			isLost, hasAlternative[color] = b.findLoss(name, color)
			c.health.observe(now, calls[color], c.diverted.Swap(0), isLost)
		}
		for color := outcome.Color(1); color < colorCount; color++ {
			c, other := &s[color], &s[colorCount-color]
			shouldLeave := hasAlternative[color] && c.health.hasFailedInLoss
			isAvoided := shouldLeave && !other.health.isKnownToFail(now)
			if c.isAvoided.Swap(isAvoided) != isAvoided || !shouldLeave {
				c.hasProbe.Store(false)
			}
			if isAvoided && c.health.takeProbe(now, calls[color]) || shouldLeave && !isAvoided && other.health.needsRetest(now) {
				c.hasProbe.Store(true)
			}
		}
	}
}

// findLoss reports whether any list has lost the colour of one of the services. The caller must hold b.mu.
func (b *Breaker) findLoss(services string, color outcome.Color) (isLost, hasAlternative bool) {
	for _, list := range b.lostByList {
		for _, lost := range list {
			if lost.Color == color && containsService(services, lost.Service) {
				isLost, hasAlternative = true, hasAlternative || lost.HasAlternative
			}
		}
	}
	return isLost, hasAlternative
}

func containsService(services, service string) bool {
	for name := range strings.SplitSeq(services, ",") {
		if name == service {
			return true
		}
	}
	return false
}

// State reports whether nearly all calls to a colour of one service fail, and whether the caller avoids it for that.
func (b *Breaker) State(service string, color outcome.Color) (isFailing, isAvoided bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for name, s := range b.all() {
		if containsService(name, service) {
			isFailing, isAvoided = isFailing || s[color].health.isFailing(), isAvoided || s[color].isAvoided.Load()
		}
	}
	return isFailing, isAvoided
}

// Admit reports whether an attempt may go to a colour. If the caller avoids the colour, Admit lets only probes pass,
// and counts each other attempt as diverted. While both colours fail, it diverts a few attempts to test the other one.
// It does not allocate.
func (b *Breaker) Admit(service string, color outcome.Color) (isAdmitted, isProbe bool) {
	s := b.all()[service]
	if s == nil {
		return true, false
	}
	c := &s[color]
	switch isProbe = c.hasProbe.Load() && c.hasProbe.Swap(false); {
	case !c.isAvoided.Load():
		return !isProbe, false
	case isProbe:
		return true, true
	}
	c.diverted.Add(1)
	return false, false
}
