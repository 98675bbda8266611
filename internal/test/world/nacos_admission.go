package world

import (
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/test/namingmodel"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// The kinds of requests that the event throttle can name, in addition to those of [namingmodel].
const (
	kindAll     = "all"
	kindLoad    = "load"
	kindPublish = "publish"
	kindListen  = "listen"
)

var requestKinds = []string{
	kindAll, kindLoad, kindPublish, kindListen, namingmodel.KindRegister, namingmodel.KindSubscribe, namingmodel.KindQuery, namingmodel.KindList,
}

const (
	// maxThrottledRate is the most requests of a kind that pass in a second. Other users of Nacos take a random part of it.
	maxThrottledRate = 3
	loginTimeout     = 9 * time.Second // of the product
)

// admission is the part of Nacos that limits the rate of requests and logs clients in.
type admission struct {
	slowLogins atomic.Int64 // events in progress

	mu        sync.Mutex
	throttles map[string]int // events in progress, by kind
	second    int64
	left      map[string]int // requests that may still pass in that second, by kind
}

// throttle limits a kind of requests for the duration of the event.
func (w *world) throttle(e Event) {
	w.judge.checkSetup(checkOneOf("kind of request", e.Target, requestKinds))
	a := &w.nacos.admission
	withLock(&a.mu, func() { a.throttles[e.Target]++ })
	pause.For(w.ctx, e.For)
	withLock(&a.mu, func() { a.throttles[e.Target]-- })
}

// newGate returns the function that admits the requests of a new connection, or returns their refusal. It
// blocks during the login, as the product does.
func (l *link) newGate() func(kind string) error {
	s := l.server
	var loggedInAt time.Time
	if s.admission.slowLogins.Load() > 0 {
		loggedInAt = time.Now().Add(s.world.random.between(2*time.Second, 20*time.Second))
	}
	return func(kind string) error {
		if !l.isUp.Load() {
			return nil // the request fails without the server
		}
		pause.For(s.world.ctx, min(time.Until(loggedInAt), loginTimeout))
		if time.Now().Before(loggedInAt) {
			return refusal.FromLogin(0, "the login has timed out")
		}
		if !s.admission.admits(kind) {
			time.Sleep(s.latency())
			return refusal.FromAnswer(http.StatusServiceUnavailable, "Tps Flow restricted")
		}
		return nil
	}
}

func (a *admission) isThrottling() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.ContainsFunc(requestKinds, func(kind string) bool { return a.throttles[kind] > 0 })
}

func (a *admission) admits(kind string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.throttles[kind]+a.throttles[kindAll] == 0 {
		return true
	}
	if now := time.Now().Unix(); now != a.second {
		a.second = now
		a.left = map[string]int{}
	}
	if _, isDrawn := a.left[kind]; !isDrawn {
		a.left[kind] = rand.N(maxThrottledRate + 1)
	}
	a.left[kind]--
	return a.left[kind] >= 0
}

// drawRefusals adds an event of the admission to some stories, mostly while a colour restarts.
func (s *Story) drawRefusals(r *rand.Rand) {
	if r.IntN(6) > 0 {
		return
	}
	e := Event{Kind: "slow-login", For: oneOf[time.Duration](r, 10, 40, 120) * time.Second}
	e.At = oneOf(r, "out-blue", "deploy-blue", "out-green", "deploy-green", s.Events[0].At, drawMoment(r))
	if r.IntN(3) > 0 {
		e.Kind = "throttle"
		e.Target = oneOf(r, kindAll, namingmodel.KindRegister, oneOf(r, requestKinds...), oneOf(r, requestKinds...))
	}
	s.Events = append(s.Events, e)
}
