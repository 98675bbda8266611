package census

import (
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"unicode"

	"github.com/bluegreen-go/bluegreen/internal/process"
	"github.com/bluegreen-go/bluegreen/internal/request/healthcheck"
)

// Limits of a recorder.
const (
	maxCounters  = 32
	maxFacts     = 32 // in each list
	maxSenders   = 4
	maxNameBytes = 200 // of a method or a sender, which a peer chooses
)

// Recorder takes the census of one process. Its methods may be called concurrently.
type Recorder struct {
	IsOut    func() bool // reports whether the colour of the process is at the stage out
	OnServer func()      // called for each server that is added

	onChange    atomic.Pointer[func()] // nil until Enable
	isCut       atomic.Bool
	counters    atomic.Pointer[map[workKey]*counter]
	facts       atomic.Pointer[map[Fact][]string]
	lastArrival atomic.Pointer[healthcheck.Arrival]
	routes      routeEvidence

	mu      sync.Mutex // guards the replacement of the maps, and the fields below
	section Census     // without the facts
	reports reportSchedule
}

type workKey struct {
	kind Kind
	name string
}

type counter struct {
	count atomic.Int64 // in the present window

	// The recorder's lock guards these fields.
	method  string
	senders []string
	work    Work // as of the last window with enough work
}

// Of returns the recorder of a process. tracing.New has created it.
func Of(p *process.State) *Recorder { return p.Census.Get[Recorder](nil) }

// Enable makes the recorder keep facts and, if isMeasuring, count work. onChange is called when the section is worth a report.
func (r *Recorder) Enable(isMeasuring bool, onChange func()) {
	r.facts.Store(&map[Fact][]string{})
	r.routes.namedBefore.Store(namedRoutes.Load())
	r.onChange.Store(&onChange)
	if isMeasuring {
		r.counters.Store(&map[workKey]*counter{})
	}
}

// AddServer records that a server of the process has the SDK.
func (r *Recorder) AddServer(kind Kind) {
	r.Add(Servers, string(kind))
	r.OnServer()
}

// Add adds a name to the list of a fact. It takes no lock for a known name.
func (r *Recorder) Add(fact Fact, name string) {
	onChange := r.onChange.Load()
	if onChange == nil {
		return
	}
	if names := (*r.facts.Load())[fact]; slices.Contains(names, name) || len(names) == maxFacts && r.isCut.Load() {
		return
	}
	r.mu.Lock()
	facts := maps.Clone(*r.facts.Load())
	if at, isKnown := slices.BinarySearch(facts[fact], name); !isKnown && len(facts[fact]) == maxFacts {
		r.isCut.Store(true)
	} else if !isKnown {
		facts[fact] = slices.Insert(slices.Clone(facts[fact]), at, strings.Clone(name))
	}
	r.facts.Store(&facts)
	r.section.generation++
	r.mu.Unlock()
	(*onChange)()
}

// Count counts a request, a message or a run of a job.
func (r *Recorder) Count(kind Kind, operation string) {
	if kind == Calls {
		operation = ""
	}
	if c := r.counterOf(workKey{kind, operation}); c != nil {
		c.count.Add(1)
	}
}

// CountCall counts a call of an interface. It asks for the address of the sender only at the first, second,
// fourth, eighth call of a window, and so on.
func (r *Recorder) CountCall(kind Kind, iface, method string, sender func() string) {
	c := r.counterOf(workKey{kind, iface})
	if c == nil {
		return
	}
	if n := c.count.Add(1); n&(n-1) != 0 {
		return
	}
	host := hostOf(sender())
	r.mu.Lock()
	defer r.mu.Unlock()
	c.method = shorten(method)
	if host != "" && len(c.senders) < maxSenders && !slices.Contains(c.senders, host) {
		c.senders = append(c.senders, host)
	}
}

// counterOf returns nil if the recorder does not count the work.
func (r *Recorder) counterOf(key workKey) *counter {
	known := r.counters.Load()
	if known == nil {
		return nil
	}
	if c := (*known)[key]; c != nil {
		return c
	}
	if len(*known) >= maxCounters {
		r.isCut.CompareAndSwap(false, true)
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	all := maps.Clone(*r.counters.Load())
	if all[key] == nil {
		all[workKey{key.kind, strings.Clone(key.name)}] = &counter{}
		r.counters.Store(&all)
	}
	return all[key]
}

// KeepArrival keeps a request that no SDK has routed, so that a blocked drain can name it. Call it only while IsOut.
func (r *Recorder) KeepArrival(a healthcheck.Arrival) {
	a.Request, a.Sender = shorten(a.Request), hostOf(a.Sender)
	r.lastArrival.Store(&a)
}

// ArrivalSection returns the value for [healthcheck.ArrivalSection].
func (r *Recorder) ArrivalSection() any {
	if !r.IsOut() {
		r.lastArrival.Store(nil)
	}
	if last := r.lastArrival.Load(); last != nil {
		return last
	}
	return healthcheck.Arrival{} // a section that appears would cause a report
}

func hostOf(address string) string { return shorten((&url.URL{Host: address}).Hostname()) }

// shorten returns the printable start of a peer's text.
func shorten(text string) string {
	return strings.Clone(strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return -1
		}
		return r
	}, text[:min(len(text), maxNameBytes)]))
}
