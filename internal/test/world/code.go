package world

import (
	"cmp"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Call describes a piece of work to [Story.Code].
type Call struct {
	Kind          string // call, message or job
	Service, Host string
	Version       string
	Color         sdk.Color
	IsNew         bool          // the process has the new code
	Elapsed       time.Duration // since apply; negative before
	Uptime        time.Duration // of the process
	Number        int           // of earlier work of the process
	Load          int           // work that the process has accepted in the last second
	Usual         time.Duration // what the work takes with good code
	Random        float64       // from 0 to 1
}

// Effect is the behaviour of code for one piece of work. The zero value is that of good code.
type Effect struct {
	Status    int           // of HTTP; 0 means 200
	Delay     time.Duration // in addition to the usual time
	IsHarmful bool          // the request counts in [Result.Harmed]
}

// badKinds lists the ways in which new code is bad. The target of the event is HOSTS-KIND, such as
// stock-fails or order-green-slow.
var badKinds = []string{"fails", "flaky", "rejects", "slow", "hangs", "crashes", "nostart"}

// loadKinds lists the ways in which new code is bad only under load. Code that chokes fails the calls beyond
// chokingLoad, as a part of [Story.Rate] on its colour.
var loadKinds = []string{"chokes"}

const chokingLoad = 0.7

type badCode struct {
	hosts, kind string
	since       time.Time
}

func parseBadCode(target string) *badCode {
	i := strings.LastIndex(target, "-") + 1
	return &badCode{target[:i], target[i:], time.Now()}
}

func (b *badCode) harmsEachRequest() bool {
	return b.kind == "fails" || b.kind == "slow" || b.kind == "hangs"
}

// kindOn returns how a version is bad on a host, or "". b may be nil.
func (b *badCode) kindOn(h *host, version string) string {
	if b == nil || version != newVersion || !strings.HasPrefix(h.name+"-", b.hosts) {
		return ""
	}
	return b.kind
}

// startsOn reports whether a version starts on a host. b may be nil.
func (b *badCode) startsOn(h *host, version string) bool {
	kind, last := b.kindOn(h, version), h.process.Load()
	hasDied := kind == "dies" && last != nil && last.version == version
	return kind != "nostart" && !hasDied
}

// work runs the code of the process for a call, a message or a job, and returns its HTTP status.
// r is nil outside of a request.
func (p *process) work(kind string, r *request) int {
	w, h := p.world, p.host
	w.judge.onWork(kind, p, r)
	c := Call{
		Kind: kind, Service: h.service, Host: h.name, Version: p.version, Color: h.color, IsNew: p.code() == newVersion,
		Elapsed: w.elapsed(), Uptime: time.Since(p.startedAt), Usual: w.random.between(2*ms, 20*ms), Random: w.random.fraction(),
	}
	capacity := 0.0
	if h.service == w.limitedService() {
		capacity = w.Capacity
	}
	if h.service == allServices[0] && r != nil && r.isExport {
		c.Usual += exportTime
	}
	effect := Effect{Status: http.StatusServiceUnavailable, IsHarmful: true}
	onHarm := w.judge.onOverload
	if p.load.admit(&c, capacity) {
		effect, onHarm = p.effectOf(c), func() { w.judge.onHarm(p) }
	}
	if effect.IsHarmful && r != nil && !r.isHarmed.Swap(true) {
		onHarm()
	}
	if !pause.For(p.ctx, c.Usual+effect.Delay) {
		return http.StatusInternalServerError
	}
	return cmp.Or(effect.Status, http.StatusOK)
}

// limitedService returns the service that has [Story.Capacity].
func (s *Story) limitedService() string {
	if s.hasNeighborhood() {
		return calleeService
	}
	return allServices[0]
}

func (p *process) effectOf(c Call) Effect {
	w := p.world
	switch kind := w.badCode.Load().kindOn(p.host, p.code()); {
	case kind == "fails", kind == "flaky" && c.Random < 0.2, p.isSpoiled():
		return Effect{Status: http.StatusInternalServerError, IsHarmful: true}
	case kind == "ails" && c.Random < 0.05, kind == "flaps" && c.Random < 0.5 && time.Since(w.badCode.Load().since)%time.Minute < 20*time.Second:
		return Effect{Status: http.StatusInternalServerError, IsHarmful: true}
	case kind == "chokes" && c.Random*float64(c.Load*w.Processes) > chokingLoad*w.Rate:
		return Effect{Status: http.StatusInternalServerError, IsHarmful: true}
	case kind == "sticks" && c.Kind == "call" && c.Random < stickingPart:
		return Effect{Status: statusClientLeft, IsHarmful: true}
	case kind == "rejects":
		return Effect{Status: http.StatusUnauthorized, IsHarmful: true}
	case kind == "slow":
		return Effect{Delay: time.Second, IsHarmful: true}
	case kind == "hangs", kind == "stalls" && c.Kind != "call":
		return Effect{Delay: 24 * time.Hour, IsHarmful: true}
	case kind == "crashes" && c.Random < 0.1, kind == "dies":
		p.crash()
		return Effect{IsHarmful: true}
	case c.Service == w.lastService() && w.random.happens(w.Errors+float64(w.outside.databaseErrors.Load())):
		return Effect{Status: http.StatusInternalServerError}
	case c.Service == w.lastService() && p.code() == oldVersion && w.random.happens(w.Broken):
		return Effect{Status: http.StatusInternalServerError}
	case w.Code != nil:
		return w.Code(c)
	}
	return p.decayedEffect(c)
}

// loadMeter counts the work of a process.
type loadMeter struct {
	mu     sync.Mutex
	total  int
	recent []time.Duration // starts in the last second
}

// admit adds the counts to c, and reports whether the process has room for it.
func (m *loadMeter) admit(c *Call, capacity float64) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	for len(m.recent) > 0 && m.recent[0] <= c.Elapsed-time.Second {
		m.recent = m.recent[1:]
	}
	if c.Number, c.Load = m.total, len(m.recent); capacity > 0 && float64(c.Load) >= capacity {
		return false
	}
	m.total, m.recent = m.total+1, append(m.recent, c.Elapsed)
	return true
}
