package sim

import (
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// node is a step of a request: a service, and the calls that it makes.
type node struct {
	service       string
	calls         []*node
	parallel      bool
	extraDuration time.Duration // additional time in the handler, as for a stream
}

func callNode(service string, calls ...*node) *node { return &node{service: service, calls: calls} }

func withParallelCalls(n *node) *node { n.parallel = true; return n }

// allKinds contains the kinds of requests. gw and chain start at the gateway. fan calls several
// services outside the channel in parallel. hop passes a service without the SDK, plain starts in a
// caller without it. random has a random graph.
var allKinds = []string{"gw", "gw", "chain", "fan", "fan", "hop", "plain", "random", "random"}

// commonCallChain returns the path that several kinds have in common.
func commonCallChain() *node {
	return callNode("A", callNode("B"), callNode("C"), callNode("X", callNode("B", callNode("C"))))
}

// callGraph returns the calls of a request.
func callGraph(kind string, random func(int) int) *node {
	switch kind {
	case "chain":
		return callNode("", callNode("A", callNode("B", callNode("C"))))
	case "fan":
		return withParallelCalls(callNode("", callNode("Y", callNode("A", callNode("C"))), callNode("Y", callNode("B", callNode("C")))))
	case "hop":
		return callNode("", callNode("A", callNode("Z", callNode("B", callNode("C")))))
	case "random":
		return randomGraph("", 3, random)
	}
	return callNode("", commonCallChain())
}

func randomGraph(service string, depth int, random func(int) int) *node {
	n := callNode(service)
	n.parallel = random(2) == 0
	width := random(3)
	if service == "" {
		width = 1 + random(3)
	}
	for range width {
		if depth > 0 {
			n.calls = append(n.calls, randomGraph([]string{"A", "B", "C", "X", "Y"}[random(5)], depth-1, random))
		}
	}
	return n
}

// consumerCallGraph returns the calls of a consumer or job of a service.
func consumerCallGraph(service string, p *process) *node {
	switch service {
	case "A":
		n := callNode("", callNode("B"), callNode("X", callNode("B", callNode("C"))), callNode("C"))
		n.parallel = p.random("graph", 2) == 0
		return n
	case "B":
		return callNode("", callNode("C"), callNode("X", callNode("C")))
	}
	return callNode("", callNode("B"), callNode("A"))
}

// request is a request with all its attempts, including those whose caller has given up.
type request struct {
	sim             *simulation
	id              uint64
	kind            string
	root            *node
	retriesTimeouts bool

	mu                   sync.Mutex
	firstReceiverByColor sdk.PerColor[string] // the first process of each colour that received it
	logLines             []string
	hasCrossed           bool // it has crossed
	usedFallback         bool // a colour had no instance, so it may cross
}

func (w *simulation) newRequest(kind string, root *node) *request {
	w.mu.Lock()
	w.requests++
	rq := &request{sim: w, id: w.cfg.seed<<24 + w.requests, kind: kind, root: root, retriesTimeouts: w.rng.IntN(2) == 0}
	w.mu.Unlock()
	w.checker.onRequestStart(rq)
	return rq
}

// lastRequestID returns the ID of the newest request.
func (w *simulation) lastRequestID() uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.cfg.seed<<24 + w.requests
}

func (rq *request) log(format string, args ...any) {
	line := fmt.Sprintf("%7.1f ", rq.sim.elapsedTicks()) + fmt.Sprintf(format, args...)
	rq.mu.Lock()
	defer rq.mu.Unlock()
	rq.logLines = append(rq.logLines, line)
}

func (rq *request) trace() string {
	rq.mu.Lock()
	defer rq.mu.Unlock()
	return strings.Join(rq.logLines, "\n        ")
}

// recordReceiver records that a process has received the request.
func (rq *request) recordReceiver(p *process, text string) {
	rq.log("%s receives %q", p.id.Boot, text)
	if !inChannel(p.id.Service) || p.isKilled.Load() {
		return
	}
	rq.sim.checker.onRequestReceived(rq, p)
	rq.mu.Lock()
	defer rq.mu.Unlock()
	if rq.firstReceiverByColor.Of(p.id.Color) == "" {
		rq.firstReceiverByColor = rq.firstReceiverByColor.With(p.id.Color, p.id.Boot)
	}
	if !rq.hasCrossed && rq.firstReceiverByColor.Blue != "" && rq.firstReceiverByColor.Green != "" {
		rq.hasCrossed = true
		rq.sim.checker.onCrossing(rq)
	}
}

// finish checks the result that the user gets.
func (rq *request) finish(p *process, err error) {
	if err != nil && !p.isKilled.Load() {
		rq.sim.checker.onRequestFailure(rq, err)
	}
}
