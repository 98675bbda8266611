// Package lostcontext finds the request of a context, and names calls that have none although their
// process serves requests. Each such call gets a colour of its own. So does each call of a server
// without the SDK, which the package names too.
//
// The detection works between releases, when requests have no trail. It then knows a request by the
// values that its server has put into the context, so it allocates nothing for a correct call.
package lostcontext

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/bluegreen-go/bluegreen/internal/process"
)

// Section is the name of the section of a report that has the result of [Detector.Targets].
const Section = "lost-context"

// More ends a list of targets that is cut.
const More = "and more"

const (
	// minRequests is how often a call must follow a new request before it is named. Calls at the start of
	// a process do not.
	minRequests = 3

	maxTargets     = 16 // each one causes a report
	maxSuspects    = 64
	maxTargetBytes = 160
)

type markKey struct{}

// Mark returns a context that belongs to a request, for work whose framework leaves no sign of that.
func Mark(ctx context.Context) context.Context { return context.WithValue(ctx, markKey{}, true) }

// Detector watches the calls of one process. Its methods may be called concurrently.
type Detector struct {
	Received *atomic.Int64       // number of requests that the process has received
	OnFound  func(target string) // called once for each named target
	Plain    PlainServers

	servers     atomic.Pointer[[]Server]
	hasSuspects atomic.Bool

	mu       sync.Mutex
	suspects map[string]suspect
	targets  []string
}

type suspect struct {
	received int64 // Received at the last call
	count    int
}

// Of returns the detector of a process. tracing.New has created it.
func Of(p *process.State) *Detector {
	return p.LostContexts.Get(func() *Detector { return new(Detector) })
}

// Server recognizes the requests of one framework in a context without a trail.
type Server struct {
	HasRequest func(context.Context) bool
	Decisions  func(context.Context) string // returns the text of the request, or ""; may be nil
}

// AddServer adds a framework of the process.
func (d *Detector) AddServer(s Server) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.servers.Store(new(append([]Server{s}, d.currentServers()...)))
}

func (d *Detector) currentServers() []Server {
	if servers := d.servers.Load(); servers != nil {
		return *servers
	}
	return nil
}

// Decisions returns the text of the request in ctx if a server knows it, or "".
func (d *Detector) Decisions(ctx context.Context) string {
	for _, s := range d.currentServers() {
		if s.Decisions != nil && s.HasRequest(ctx) {
			return s.Decisions(ctx)
		}
	}
	return ""
}

// hasKnownRequest reports whether ctx belongs to a request whose calls keep one colour.
func (d *Detector) hasKnownRequest(ctx context.Context) bool {
	return slices.ContainsFunc(d.currentServers(), func(s Server) bool { return s.HasRequest(ctx) }) || ctx.Value(markKey{}) != nil
}

// MarkIfNeeded returns the context for a request without a trail. It marks the context only after the
// process has made a call that seemed to have no request.
func (d *Detector) MarkIfNeeded(ctx context.Context) context.Context {
	if !d.hasSuspects.Load() || d.hasKnownRequest(ctx) || d.Plain.serverOf(ctx) != nil {
		return ctx
	}
	return Mark(ctx)
}

// Check examines a call whose context has no trail. target is the called method or service.
func (d *Detector) Check(ctx context.Context, target string) {
	if d.hasKnownRequest(ctx) || d.Plain.check(ctx) {
		return
	}
	if received := d.Received.Load(); received > 0 && d.countCall(target, received) {
		d.Add(target)
	}
}

// countCall reports whether this call is the one after which the target is named.
func (d *Detector) countCall(target string, received int64) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	s, isKnown := d.suspects[target]
	if s.received == received || s.count == minRequests || !isKnown && len(d.suspects) == maxSuspects {
		return false
	}
	if !d.hasSuspects.Swap(true) {
		d.suspects = map[string]suspect{}
	}
	d.suspects[strings.Clone(target)] = suspect{received, s.count + 1}
	return s.count+1 == minRequests
}

// Add names a target at once.
func (d *Detector) Add(target string) {
	target = strings.ToValidUTF8(target[:min(len(target), maxTargetBytes)], "")
	d.mu.Lock()
	isNew := len(d.targets) <= maxTargets && !slices.Contains(d.targets, target)
	if isNew && len(d.targets) == maxTargets {
		d.targets = append(d.targets, More)
	} else if isNew {
		d.targets = append(d.targets, target)
	}
	d.mu.Unlock()
	if isNew {
		d.OnFound(target)
	}
}

// Targets returns the first 16 named targets, and [More] if there are others.
func (d *Detector) Targets() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.targets)
}
