package world

import (
	"context"
	"regexp"
	"strconv"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

const (
	// impatientWait is how long a client of [Story.Impatient] waits. No request is that fast.
	impatientWait = ms
	// statusClientLeft is what a handler writes when its client has left, as nginx and grpc-gateway do.
	statusClientLeft = 499
	// stickingPart is the part of the calls in which code that sticks waits until its caller gives up.
	stickingPart = 0.04
)

// leavingKinds lists the ways in which new code is bad only for clients that give up.
var leavingKinds = []string{"sticks"}

func (s *Story) hasLeavingClients() bool { return s.Patience > 0 || s.Impatient > 0 }

// clientContext returns a context that is cancelled when the client of a request gives up.
func (w *world) clientContext() (context.Context, context.CancelFunc) {
	wait := w.Patience
	if w.random.happens(w.Impatient) {
		wait = impatientWait
	}
	if wait == 0 {
		return context.Background(), func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	timer := time.AfterFunc(wait, cancel)
	return ctx, func() { timer.Stop(); cancel() }
}

// callService calls a service for a request, and reports whether that has succeeded. With [Story.Hedge], a second call
// follows a slow one, and the first result cancels the other call.
func (p *process) callService(ctx context.Context, r *request, service string) bool {
	send := func(ctx context.Context) bool {
		return p.send(ctx, &call{request: r, service: service}, p.callers[service], callTimeout)
	}
	if p.world.Hedge == 0 {
		return send(ctx)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan bool, 2)
	go func() { results <- send(ctx) }()
	go func() {
		if pause.For(ctx, p.world.Hedge) {
			results <- send(ctx)
		}
	}()
	return <-results
}

// ledger is what the clients have seen.
type ledger struct {
	failed []time.Time     // when each request failed while its client waited
	left   []time.Duration // when each client gave up
}

func (l *ledger) leftBetween(from, until time.Duration) (n int) {
	for _, at := range l.left {
		if from <= at && at < until {
			n++
		}
	}
	return n
}

// The times by which the tally of a release may begin later and end earlier than its runner.
const tallyLead, tallyLag = 10 * time.Second, 20 * time.Second

var (
	toldFailures = regexp.MustCompile(`(\d+) of \d+ requests failed in the release`)
	toldLeaving  = regexp.MustCompile(`(\d+) of \d+ clients left`)
)

func numberIn(text string, pattern *regexp.Regexp) (n int, isFound bool) {
	found := pattern.FindStringSubmatch(text)
	if found == nil {
		return 0, false
	}
	n, err := strconv.Atoi(found[1])
	return n, err == nil
}

// checkLedger compares the line users: of the stored release with what the clients have seen.
func (j *judge) checkLedger() {
	w := j.world
	if !w.hasLeavingClients() {
		return
	}
	rec, err := w.readStoredRelease()
	if err != nil { // an event has lost it
		return
	}
	users := timeline.Of(rec, timeline.Input{}).Users.Text.String()
	lastChange := rec.Log[len(rec.Log)-1].At.Sub(w.appliedAt)
	j.mu.Lock()
	defer j.mu.Unlock()
	if failed, _ := numberIn(users, toldFailures); failed > len(j.ledger.failed) {
		j.breaks(truthful, "%d requests have failed, but it shows %q", len(j.ledger.failed), users)
	}
	least, most := j.ledger.leftBetween(tallyLead, lastChange-tallyLag), j.ledger.leftBetween(0, w.elapsed())
	left, isTold := numberIn(users, toldLeaving)
	mayBeUsual := !isTold && w.Impatient > 0
	if !mayBeUsual && (left < least || left > most) {
		j.breaks(truthful, "%d to %d clients have left, but it shows %q", least, most, users)
	}
}
