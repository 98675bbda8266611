package world

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// convergenceTime is how long processes may follow the previous share, if no push is lost.
const convergenceTime = 2 * time.Second

// onWork judges the start of a call, a message or a job. r is nil outside of a request.
func (j *judge) onWork(kind string, p *process, r *request) {
	if p.ctx.Err() != nil {
		return
	}
	isCutOff := j.isCutOff(p)
	if kind != "call" && p.host.color != sdk.Neutral && p.Client().Rules().Origin() == sdk.Assumed {
		isCutOff = true
		j.note("excused: a new host has never reached Nacos", "a %s has started on %v", kind, p)
	}
	if r != nil {
		isCutOff = isCutOff || r.hasLostNacos.Load()
		r.hasLostNacos.Store(isCutOff)
	}
	if p.host.color == sdk.Neutral || j.world.isOutside(p) {
		return
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.counts.Work[kind]++
	j.countEvidence(kind, p)
	if p.code() == newVersion {
		j.counts.Work["new "+kind]++
	}
	if h := p.host; j.isDrained(h.color) && !isCutOff && !j.world.fleet.isDown(group{h.service, h.color.Other()}) {
		j.breaks(silent, "a %s has started on %v", kind, p)
	}
	if r != nil {
		j.checkVersion(p, r)
	}
}

// isDrained reports whether a colour is being deployed, or has had a certificate since it went out. It needs the lock.
func (j *judge) isDrained(color sdk.Color) bool {
	isValid := func(d record.Drain) bool {
		return d.Color == color && d.IsDrained && d.Revision > j.lastOpenRevision.Of(color)
	}
	return j.isCertified.Of(color) || slices.ContainsFunc(j.world.record.Load().Facts.Drains, isValid)
}

// isCutOff reports whether an abort or a rollback has gone on without a process that Nacos has lost.
func (j *judge) isCutOff(p *process) bool {
	if p.isExternal() || !p.host.isDisturbed() || !j.hasTurnedBack.Load() {
		return false
	}
	known := p.Client().Rules().Channel(channelName)
	return p.host.wasCut.Load() && (known == nil || known.Revision < j.world.rules.Load().Revision || !p.link.isUp.Load() || p.link.isReturning.Load())
}

func (j *judge) checkVersion(p *process, r *request) {
	if p.code() == newVersion {
		j.counts.LastNewCall = j.world.elapsed()
	}
	code := j.world.combinationOf(p)
	if code == "" {
		return
	}
	if r.first == nil {
		if r.first, r.firstCode = p, code; time.Since(j.rulesSince) > convergenceTime {
			j.split = j.split.With(p.host.color, j.split.Of(p.host.color)+1)
		}
	}
	if code == r.firstCode || r.hasCrossed {
		return
	}
	r.hasCrossed = true
	a, b, fleet := r.first.host, p.host, &j.world.fleet
	switch {
	case r.hasLostNacos.Load():
		j.note("excused: a process had lost Nacos", "%v, then %v", r.first, p)
	case a.color != b.color && (fleet.isOutOfReach(group{b.service, a.color}, r) || fleet.isOutOfReach(group{a.service, b.color}, r)):
		j.note("excused: a colour had no instance", "%v, then %v", r.first, p)
	case r.hasLackedOwnColor.Load() && j.hasSeenFault.Load():
		j.note(lackedOwnColor, "%v, then %v", r.first, p)
	default:
		j.breaks(sticky, "a request ran on %s/%s and on %v", a.name, r.firstCode, p)
	}
}

// onCallEnd judges a call. The code that has received a call is responsible for its status and its duration.
func (j *judge) onCallEnd(from *process, c *call, err error) {
	to, executions := c.receiver.Load(), c.executions.Load()
	switch {
	case executions > 1:
		j.breaks(transparent, "a call of %v ran %d times", from, executions)
	case executions == 1 && !errors.Is(err, io.ErrUnexpectedEOF):
	case c.isHarmed.Load(), from.ctx.Err() != nil, errors.Is(err, context.Canceled):
	case to != nil && to.hasCrashed.Load():
	case c.hasLostNacos.Load():
		j.note("excused: a process had lost Nacos", "%v calls %s: %v", from, c.service, err)
	case j.lacksInstance(c):
		j.note("excused: a colour had no instance", "%v calls %s: %v", from, c.service, err)
	default:
		j.breaks(failSafe, "%v calls %s: %v", from, c.service, err)
	}
}

// lacksInstance reports whether events have taken all processes of the called service from a colour that may serve.
func (j *judge) lacksInstance(c *call) bool {
	return c.service != gateway && slices.ContainsFunc(sdk.Colors[:], func(color sdk.Color) bool {
		return j.world.rules.Load().StageOf(color) != sdk.Out && j.world.fleet.isOutOfReach(group{c.service, color}, c.request)
	})
}

func (j *judge) onResponse(r *request, isSuccess bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if r.hasClientLeft {
		j.ledger.left = append(j.ledger.left, j.world.elapsed())
		isSuccess = !r.isHarmed.Load() // an impatient client is no fault of the system
	} else if !isSuccess {
		j.ledger.failed = append(j.ledger.failed, time.Now())
	}
	if j.counts.Requests++; !isSuccess {
		j.counts.Failed++
	} else {
		j.lastSuccess = time.Now()
	}
	j.moves.count(r, isSuccess)
	if r.isExport {
		j.counts.Exports++
	}
}

func (j *judge) onDeployment(color sdk.Color) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.checkCapacity()
	j.checkTrials()
	j.beginDeployment(color)
	j.isCertified = j.isCertified.With(color, true)
	j.isOldCodeReplaced = j.isOldCodeReplaced || color == sdk.Green
}

func (j *judge) onRules(before, now *sdk.Channel) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if before.IsActive() && j.isOrderly() && j.world.Loss == 0 && j.world.Rule == "" {
		j.checkSplit(before.Share)
	}
	j.checkShareEvidence(before, now)
	if now.IsWithdrawn(sdk.Green) && before.IsActive() && !before.IsWithdrawn(sdk.Green) {
		j.onGreenWithdrawn(before)
	}
	j.rulesSince, j.split = time.Now(), sdk.PerColor[int]{}
	for _, color := range sdk.Colors {
		if now.StageOf(color) != sdk.Out {
			j.endDeployment(color)
			j.world.wishes.onOpen(color)
			j.isCertified = j.isCertified.With(color, false)
			j.lastOpenRevision = j.lastOpenRevision.With(color, now.Revision)
		}
	}
}

// checkSplit compares the requests of the colours with the share. By Bernstein's inequality, chance exceeds
// the bound less than once in 10^9 checks.
func (j *judge) checkSplit(share sdk.PerColor[int]) {
	n, p := float64(j.split.Blue+j.split.Green), float64(share.Blue)/float64(share.Blue+share.Green)
	if math.Abs(float64(j.split.Blue)-n*p) > 7*math.Sqrt(n*p*(1-p))+15 {
		j.breaks(weighted, "blue got %d of %.0f requests at a share of %.1f %%", j.split.Blue, n, 100*p)
	}
}

// onRegistration checks that a process writes a record at its start, when it has the rules, and then once for each change.
func (j *judge) onRegistration(l *link, record string) {
	if j.world.otherTeam.record.Load() != nil { // the judge does not count the rule changes of that release
		return
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	name, revision := l.path+" "+record, j.world.rules.Load().Revision
	// Unused writes expire, but a process may be one revision behind.
	j.registrations[name] = max(j.registrations[name]+1, revision-1)
	if j.registrations[name] > revision+2 && j.isOrderly() {
		j.breaks(gentle, "the process at %s has written %s more often than the rules have changed", l.ip, record)
	}
}
