package sim

import (
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// checker checks the invariants during a run.
type checker struct {
	sim *simulation
	mu  sync.Mutex

	violations             []violation
	requests               map[string]int // by kind
	crossings              map[string]int // requests that both colours have received, by kind
	crossedRequests        []*request
	failures               int
	crossColorCalls        int // calls from one colour of the channel to the other without a valid reason
	startsAfterCertificate sdk.PerColor[int]
	certificateByColor     sdk.PerColor[*store.Certificate]
	certificateCount       int
	lastIgnoredRequestID   uint64                      // only later requests are checked
	isReleaseFinished      bool                        // the channel is idle again
	shares                 map[int64]sdk.PerColor[int] // by revision
	decisionsByRevision    map[int64]*sdk.PerColor[int]
	newestRevision         int64 // revision
	stage                  sdk.PerColor[sdk.Stage]
	writes                 map[string]int // by boot ID and revision
	reports                map[string]int
	reportLog              map[string]string // content of the reports
	trialRevisions         []int64           // they ask for prompt reports
	lastReports            map[string]sdk.Report
	isReleaseActive        atomic.Bool
	allowsFallback         bool // instances of a colour die, so requests may leave it
	allowsCrossings        bool // the step was forced
}

// violation is a violated invariant.
type violation struct {
	rule string // I1, I2, …
	text string
}

func newChecker(w *simulation) *checker {
	return &checker{
		sim: w, requests: map[string]int{}, crossings: map[string]int{}, shares: map[int64]sdk.PerColor[int]{},
		decisionsByRevision: map[int64]*sdk.PerColor[int]{}, writes: map[string]int{}, reports: map[string]int{}, reportLog: map[string]string{}, lastReports: map[string]sdk.Report{},
	}
}

func (c *checker) addViolation(rule, format string, args ...any) {
	text := fmt.Sprintf("%7.1f ", c.sim.elapsedTicks()) + fmt.Sprintf(format, args...)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.violations = append(c.violations, violation{rule, text})
}

func (c *checker) withLock(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

func (c *checker) onRequestStart(rq *request) { c.withLock(func() { c.requests[rq.kind]++ }) }

func (c *checker) onCrossing(rq *request) {
	c.withLock(func() {
		if rq.id <= c.lastIgnoredRequestID || c.isReleaseFinished {
			return
		}
		c.crossings[rq.kind]++
		c.crossedRequests = append(c.crossedRequests, rq)
	})
}

// mayCrossColors reports whether requests of a kind may cross. They pass through a process without the SDK or
// start in one, and are only counted.
func mayCrossColors(kind string) bool { return kind == "hop" || kind == "plain" }

func (c *checker) onRequestFailure(rq *request, err error) {
	c.withLock(func() { c.failures++ })
	c.addViolation("I6", "request %d (%s) fails: %v\n        %s", rq.id, rq.kind, err, rq.trace())
}

// onInstancePicked checks each selection of a caller with the SDK.
func (c *checker) onInstancePicked(rq *request, p *process, service string, d sdk.Decision, to []instance) {
	if d.Refused {
		c.addViolation("I6", "%s refuses a call to %s", p.id.Boot, service)
	}
	for _, i := range to {
		if i.process.id.Version == wrongVersion {
			c.addViolation("I2", "request %d (%s): %s may call %s, which has the wrong version", rq.id, rq.kind, p.id.Boot, i.process.id.Boot)
		}
	}
	if d.Reason == sdk.Corrected || d.Reason == sdk.Empty {
		rq.mu.Lock()
		rq.usedFallback = true
		rq.mu.Unlock()
		return
	}
	if !inChannel(p.id.Service) || !inChannel(service) || len(to) == 0 || to[0].color == p.id.Color || c.sim.cfg.startsIdle && !c.isReleaseActive.Load() {
		return
	}
	c.withLock(func() { c.crossColorCalls++ })
	c.addViolation("edge", "request %d (%s): %s calls %s/%s (%s)", rq.id, rq.kind, p.id.Boot, service, to[0].color, d.Reason)
}

// onDecision checks the decisions of roots outside the channel.
func (c *checker) onDecision(rq *request, ds []sdk.Decision) {
	d, ok := sdk.Find(ds, channelName)
	if !ok && c.sim.cfg.startsIdle && !c.isReleaseActive.Load() {
		return
	}
	if !ok {
		c.addViolation("I1", "request %d (%s) has no decision", rq.id, rq.kind)
		return
	}
	if d.Reason == sdk.Braked {
		c.sim.brakedRequests.Add(1)
		d.Color = d.Color.Other() // the choice of the share
	}
	c.withLock(func() {
		n := c.decisionsByRevision[d.Revision]
		if n == nil {
			n = &sdk.PerColor[int]{}
			c.decisionsByRevision[d.Revision] = n
		}
		*n = n.With(d.Color, n.Of(d.Color)+1)
	})
}

func (c *checker) onPublish(ch *sdk.Channel) {
	if ch.Name != channelName {
		return
	}
	if ch.Release.Trial != sdk.Neutral {
		c.withLock(func() { c.trialRevisions = append(c.trialRevisions, ch.Revision) })
	}
	c.withLock(func() {
		if !ch.IsActive() && c.isReleaseActive.Swap(false) { // both colours run the same code, and calls may use both
			c.isReleaseFinished = true
		}
		c.shares[ch.Revision], c.stage, c.newestRevision = ch.Share, ch.Stage, ch.Revision
		for _, color := range sdk.Colors {
			if ch.StageOf(color) >= sdk.Registered {
				c.certificateByColor = c.certificateByColor.With(color, nil)
			}
		}
	})
}

// ignoreEarlierRequests excludes all requests that have already started.
func (c *checker) ignoreEarlierRequests() {
	from := c.sim.lastRequestID()
	c.isReleaseActive.Store(true)
	c.withLock(func() { c.lastIgnoredRequestID, c.crossings, c.crossedRequests = from, map[string]int{}, nil })
}

func (c *checker) onStoreEvent(e store.Event) {
	if e, ok := e.(store.Certified); ok && e.Certificate.Drained {
		c.withLock(func() {
			if e.Certificate.Revision != c.newestRevision {
				return // the certificate is outdated: another operator has published since
			}
			c.certificateByColor = c.certificateByColor.With(e.Certificate.Color, e.Certificate)
			c.certificateCount++
		})
		for _, p := range c.sim.runningProcesses() {
			if n := p.inFlight.Load(); n > 0 && p.id.Color == e.Certificate.Color && !p.isKilled.Load() && c.isCertified(p.id.Color) {
				c.addViolation("I3", "%s is certified while it handles %d requests", p.id.Boot, n)
			}
		}
	}
}

func (c *checker) isCertified(color sdk.Color) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.certificateByColor.Of(color) != nil
}

func (c *checker) currentStage(color sdk.Color) sdk.Stage {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.stage.Of(color)
}

// onRequestReceived checks each request that a process of the channel receives.
func (c *checker) onRequestReceived(rq *request, p *process) {
	if !c.isCertified(p.id.Color) {
		return
	}
	c.withLock(func() {
		c.startsAfterCertificate = c.startsAfterCertificate.With(p.id.Color, c.startsAfterCertificate.Of(p.id.Color)+1)
	})
	c.addViolation("I3", "request %d (%s) reaches %s after the certificate\n        %s", rq.id, rq.kind, p.id.Boot, rq.trace())
}

// onRegistryWrite checks each write of a registration.
func (c *checker) onRegistryWrite(p *process, before, now vo.RegisterInstanceParam, was bool, left int) {
	c.sim.logf("%s writes enabled=%t weight=%g", p.id.Boot, now.Enable, now.Weight)
	if now.Enable && inChannel(p.id.Service) && c.isCertified(p.id.Color) {
		c.addViolation("I3", "%s is visible after the certificate", p.id.Boot)
	}
	if was && before.Enable && !now.Enable && left == 0 {
		c.addViolation("I6", "%s was the last instance of %s, and disables itself", p.id.Boot, p.id.Service)
	}
	if p.client == nil {
		return
	}
	if was && before.Enable == now.Enable && before.Weight == now.Weight && before.Metadata["weight"] == now.Metadata["weight"] {
		c.addViolation("I7", "%s writes what is there already", p.id.Boot)
	}
	at := revision(p.client.Rules())
	if ch := p.client.Rules().Channel(channelName); was && before.Enable == now.Enable && (ch == nil || !ch.IsActive()) {
		at++ // the process takes its weight from neighbours that already know the next revision
	}
	key := fmt.Sprintf("%s at revision %d", p.id.Boot, at)
	c.mu.Lock()
	c.writes[key]++
	n := c.writes[key]
	c.mu.Unlock()
	if n > 1 {
		c.addViolation("I7", "write %d of %s", n, key)
	}
}

func revision(r *sdk.Rules) int64 {
	if ch := r.Channel(channelName); ch != nil {
		return ch.Revision
	}
	return 0
}

// maxReports is how many reports a process may send for one revision, not counting the last one
// before it stops. I7 allows two further reports: a change of the blind list (at most one a
// minute), and a newer index (after a push between that of the channel and that of the index).
const maxReports = 3

func (c *checker) onReport(p *process, r sdk.Report) {
	ch, _ := r.Of(channelName)
	key := fmt.Sprintf("%s at revision %d", p.id.Boot, ch.Revision)
	c.mu.Lock()
	before := c.lastReports[p.id.Boot]
	was, _ := before.Of(channelName)
	c.lastReports[p.id.Boot] = r
	seesAgain := len(was.Blind) > 0 && c.reports[key] > 0                                                                                          // the blind list becomes empty a second time
	isPrompt := slices.Contains(c.trialRevisions, ch.Revision) && was.Revision == ch.Revision && outcome.SlotOf(before.At) != outcome.SlotOf(r.At) // one in each slot
	if len(ch.Blind) == 0 && !isPrompt && !seesAgain && !r.Leaving && (was.Revision != ch.Revision || before.Index == r.Index || was.Converged != ch.Converged) {
		c.reports[key]++
	}
	n := c.reports[key]
	c.reportLog[key] += fmt.Sprintf("\n        %7.1f %+v index %d %v", c.sim.elapsedTicks(), ch, r.Index, r.Problems)
	said := c.reportLog[key]
	c.mu.Unlock()
	c.sim.logf("%s reports %d: revision %d converged %d blind %v in flight %v starts %v index %d", p.id.Boot, r.Seq, ch.Revision, ch.Converged, ch.Blind, ch.InFlight, ch.Starts, r.Index)
	if n > maxReports {
		c.addViolation("I7", "report %d of %s:%s", n, key, said)
	}
}

// falseAlarmProbability is the probability below which a deviation from the share counts as an error.
const falseAlarmProbability = 1e-9

// checkFinalInvariants checks the invariants that need the whole run.
func (c *checker) checkFinalInvariants() {
	c.mu.Lock()
	crossers := c.crossedRequests
	c.mu.Unlock()
	for _, rq := range crossers {
		if allowed := mayCrossColors(rq.kind) || c.allowsCrossings || c.allowsFallback && rq.usedFallback; !allowed {
			c.addViolation("I1", "request %d (%s) crosses:\n        %s", rq.id, rq.kind, rq.trace())
		}
	}
	for rev, n := range c.decisionsByRevision {
		if p := deviationProbability(n.Blue, n.Blue+n.Green, c.shares[rev]); p < falseAlarmProbability {
			c.addViolation("I2", "revision %d: %d blue and %d green of share %v (p < %.1g)", rev, n.Blue, n.Green, c.shares[rev], p)
		}
	}
}

// deviationProbability returns an upper bound for the probability that the number of blue roots among n deviates
// from the share at least as far as k does. It is Chernoff's bound, which is valid for every n.
func deviationProbability(k, n int, share sdk.PerColor[int]) float64 {
	if n == 0 {
		return 1
	}
	p, q := float64(share.Blue)/float64(share.Blue+share.Green), float64(k)/float64(n)
	term := func(q, p float64) float64 {
		switch {
		case q == 0:
			return 0
		case p == 0:
			return math.Inf(1)
		}
		return q * math.Log(q/p)
	}
	return min(1, 2*math.Exp(-float64(n)*(term(q, p)+term(1-q, 1-p))))
}

// violationsOfRule returns the violations of a rule, or all violations if rule is "".
func (c *checker) violationsOfRule(rule string) (list []violation) {
	for _, v := range c.violations {
		if rule == "" || v.rule == rule {
			list = append(list, v)
		}
	}
	return list
}

// maxShownViolations is how many violations of a run are printed.
const maxShownViolations = 3

// requireNoViolations fails the test if an invariant was violated.
func (c *checker) requireNoViolations(t *testing.T) {
	t.Helper()
	if len(c.violations) == 0 && *flagSeed == 0 {
		return
	}
	for i, v := range c.violations {
		if i == maxShownViolations {
			t.Errorf("  and %d more", len(c.violations)-i)
			break
		}
		t.Errorf("%s: %s", v.rule, v.text)
	}
	if len(c.violations) > 0 {
		t.Errorf("replay with: go test ./internal/test/sim -run '^%s$' -sim.seed=%d", t.Name(), c.sim.cfg.seed)
	}
	if *flagSeed != 0 {
		t.Logf("journal of seed %d:\n%s\nrequests %v, crossed %v", c.sim.cfg.seed, strings.Join(c.sim.journal, "\n"), c.requests, c.crossings)
	}
}

func writeOutdatedLastGoodFile(t *testing.T, path string) {
	t.Helper()
	old := "index: |\n  apiVersion: bluegreen/v1\n  revision: 1\n  channels: {}\n  owners: {}\nchannels: {}\n"
	if err := os.WriteFile(path, []byte(old), 0o600); err != nil {
		t.Fatal(err)
	}
}
