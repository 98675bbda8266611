package lease

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/outbound"
	"github.com/bluegreen-go/bluegreen/internal/control/release/clock"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

const (
	// minStoredWait is the age from which a wait for processes is stored. Each step has several shorter ones.
	minStoredWait = 5 * time.Second
	// minUpdateInterval limits the heartbeats that changing blockers add, as in a crash loop.
	minUpdateInterval = 2 * time.Second
	// maxBlockersOfKind limits the size of the document.
	maxBlockersOfKind = 4
)

// waits is what a runner waits for in the present state of its release.
type waits struct {
	blockers     []fleet.Blocker
	blockedSince time.Time
	// restarts has why the checks of a drain have begun again. Each of its waits may pass meanwhile.
	restarts       []fleet.Blocker
	restartedSince time.Time
	platform       message.Message
	platformSince  time.Time
	lacksCommand   bool
	gates          []timeline.PendingGate
	gatesSince     time.Time
}

// blocked returns the waits that displays show.
func (w *waits) blocked(now time.Time) (b timeline.Blocked) {
	include := func(since time.Time) {
		if b.Since.IsZero() || since.Before(b.Since) {
			b.Since = since
		}
	}
	if len(w.gates) > 0 {
		b.Gates = slices.Clone(w.gates)
		include(w.gatesSince)
	}
	if !w.platform.IsZero() && now.Sub(w.platformSince) >= minStoredWait {
		b.Platform, b.LacksCommand = w.platform.Redact(record.TruncateReason), w.lacksCommand
		include(w.platformSince)
	}
	blockers, since := w.blockers, w.blockedSince
	if len(blockers) == 0 || now.Sub(since) < minStoredWait {
		blockers, since = w.restarts, w.restartedSince
	}
	if len(blockers) == 0 || now.Sub(since) < minStoredWait {
		return b
	}
	include(since)
	countByKind := map[fleet.BlockerKind]int{}
	for _, blocker := range blockers {
		if countByKind[blocker.Kind]++; countByKind[blocker.Kind] <= maxBlockersOfKind {
			blocker.Detail = cleaned(blocker.Detail)
			b.Processes = append(b.Processes, blocker)
		}
	}
	b.Omitted = len(blockers) - len(b.Processes)
	return b
}

// cleaned returns a text without secrets, in the size of a stored reason.
func cleaned(m message.Message) message.Message {
	return m.Redact(outbound.RedactURLs).Redact(record.TruncateReason)
}

// hasSameReasons reports whether two lists differ at most in their figures and texts.
func hasSameReasons(a, b timeline.Blocked) bool {
	return a.Platform == b.Platform &&
		slices.EqualFunc(a.Gates, b.Gates, func(x, y timeline.PendingGate) bool { return x.Name == y.Name && x.Verdict == y.Verdict }) &&
		slices.EqualFunc(a.Processes, b.Processes, func(x, y fleet.Blocker) bool {
			return x.Kind == y.Kind && x.Service == y.Service && x.Color == y.Color && x.Boot == y.Boot
		})
}

// changeWaits applies a change, and writes a heartbeat early if the stored reasons are outdated.
func (l *Lease) changeWaits(change func(w *waits, now time.Time)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := clock.Now()
	change(&l.waits, now)
	b := l.waits.blocked(now)
	isShorter := len(b.Lines()) < len(l.storedWaits.Lines()) || len(b.Gates) != len(l.storedWaits.Gates)
	if !hasSameReasons(b, l.storedWaits) && (isShorter || now.Sub(l.renewedAt) >= minUpdateInterval) {
		l.changeSignal.Notify()
	}
}

// RecordEvent follows the waits of an operation.
func (l *Lease) RecordEvent(e store.Event) {
	switch e := e.(type) {
	case store.Waiting:
		l.setBlockers(e.Holds)
	case store.Restarted:
		l.changeWaits(func(w *waits, now time.Time) {
			w.restarts, w.restartedSince = slices.Clone(e.Why), cmp.Or(w.restartedSince, now)
		})
	case store.Certified:
		l.ClearWaits()
	case store.Passed: // a publish ends no wait: a drain publishes to ask for fresh reports
		l.setBlockers(nil)
	case store.Settling:
		l.setBlockers(nil)
		l.recordDelay(e)
	}
}

func (l *Lease) setBlockers(blockers []fleet.Blocker) {
	l.changeWaits(func(w *waits, now time.Time) {
		if len(w.blockers) == 0 {
			w.blockedSince = now
		}
		w.blockers = slices.Clone(blockers)
	})
}

// RecordPlatformWait sets what a controller or a deployer waits for; zero ends the wait.
func (l *Lease) RecordPlatformWait(reason message.Message) { l.setPlatformWait(reason, false) }

// RecordMissingCommand sets the description of a deployment that the runner was not given; zero ends the wait.
func (l *Lease) RecordMissingCommand(reason message.Message) { l.setPlatformWait(reason, true) }

func (l *Lease) setPlatformWait(reason message.Message, lacksCommand bool) {
	l.changeWaits(func(w *waits, now time.Time) {
		if w.platform.IsZero() {
			w.platformSince = now
		}
		w.platform, w.lacksCommand = reason, lacksCommand
	})
}

// RecordGate sets the last answer of a gate. isPending is false if the step does not wait for the gate.
func (l *Lease) RecordGate(name string, a verdict.Answer, isPending bool) {
	l.changeWaits(func(w *waits, now time.Time) {
		if len(w.gates) == 0 {
			w.gatesSince = now
		}
		w.gates = slices.DeleteFunc(w.gates, func(g timeline.PendingGate) bool { return g.Name == name })
		if isPending {
			w.gates = append(w.gates, timeline.PendingGate{Name: name, Verdict: a.Verdict, Text: cleaned(a.Text).Coded()})
			slices.SortFunc(w.gates, func(x, y timeline.PendingGate) int { return cmp.Compare(x.Name, y.Name) })
		}
	})
}

// ClearWaits ends all waits. The runner calls it after each task.
func (l *Lease) ClearWaits() { l.changeWaits(func(w *waits, _ time.Time) { *w = waits{} }) }

// Blocked returns what this runner waits for now.
func (l *Lease) Blocked() timeline.Blocked {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.waits.blocked(clock.Now())
}

// storedBlocked is the JSON in [List.Blocked].
type storedBlocked struct {
	Runner       string                 `json:"runner"` // the ID of its heartbeat
	Revision     int64                  `json:"revision"`
	Since        time.Time              `json:"since"`
	Processes    []storedBlocker        `json:"processes,omitempty"`
	Omitted      int                    `json:"omitted,omitempty"`
	Gates        []timeline.PendingGate `json:"gates,omitempty"`
	Platform     message.Message        `json:"platform,omitzero"`
	PlatformText message.Coded          `json:"platformText,omitzero"`
	LacksCommand bool                   `json:"lacksCommand,omitempty"`
}

type storedBlocker struct {
	fleet.Blocker
	Text message.Coded `json:"text"` // replaces the detail
}

func (d *List) parseBlocked() (s storedBlocked) {
	if json.Unmarshal([]byte(d.Blocked), &s) != nil {
		return storedBlocked{}
	}
	return s
}

// setBlocked stores the waits of a runner. A runner without waits keeps those of another one, which may deploy.
func (d *List) setBlocked(h Heartbeat, b timeline.Blocked) {
	if b.Since.IsZero() {
		if s := d.parseBlocked(); s.Runner == h.ID || s.Revision < h.Revision {
			d.Blocked = ""
		}
		return
	}
	s := storedBlocked{Runner: h.ID, Revision: h.Revision, Since: b.Since, Omitted: b.Omitted, Gates: b.Gates, Platform: b.Platform, PlatformText: b.Platform.CodesOnly(), LacksCommand: b.LacksCommand}
	for _, p := range b.Processes {
		text := p.Detail.Coded()
		p.Detail = message.Message{}
		s.Processes = append(s.Processes, storedBlocker{p, text})
	}
	encoded, _ := json.Marshal(s) // these fields always encode
	d.Blocked = string(encoded)
}

// BlockedAt returns what a living runner waits for at a revision of the release.
func (d *List) BlockedAt(revision int64, now time.Time) timeline.Blocked {
	s := d.parseBlocked()
	if h := d.FindHeartbeat(s.Runner); h == nil || now.Sub(h.At) > HeartbeatTimeout || s.Revision != revision {
		return timeline.Blocked{}
	}
	b := timeline.Blocked{Since: s.Since, Omitted: s.Omitted, Gates: s.Gates, Platform: cmp.Or(s.PlatformText.Message, s.Platform), LacksCommand: s.LacksCommand}
	for _, p := range s.Processes {
		p.Detail = p.Text.Message
		b.Processes = append(b.Processes, p.Blocker)
	}
	return b
}
