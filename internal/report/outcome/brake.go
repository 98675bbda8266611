package outcome

import (
	"sync/atomic"
	"time"
)

const (
	// brakeScore engages the brake. A failure of the new code adds 1 to the score and a success subtracts 2, so
	// the score grows only while more than two thirds of the requests fail.
	brakeScore = 10
	// minFaultDuration keeps one short pause from engaging the brake.
	minFaultDuration = 2 * time.Second
	// minOldRequests is the number of requests that show whether the old code works.
	minOldRequests = 5
	// ProbeInterval is below [SlotLength], so the verdict gets evidence in each interval.
	ProbeInterval = 3 * time.Second
	// FaultMemory releases a brake whose probes no longer meet the fault.
	FaultMemory = 30 * time.Second
)

// FailureScore follows the requests of one colour. Its owner resets it when the score is 0 or less.
type FailureScore struct {
	Score        int64
	LastFailure  time.Time
	firstFailure time.Time
}

// Add adds the requests that have ended since the last call.
func (s *FailureScore) Add(now time.Time, c Counts) {
	if s.Score == 0 {
		s.firstFailure = now
	}
	if c.Failed > 0 {
		s.LastFailure = now
	}
	s.Score = min(brakeScore, s.Score+c.Failed-2*(c.Ended-c.Failed))
}

// IsAtLimit reports whether enough requests have failed, and for long enough.
func (s *FailureScore) IsAtLimit() bool {
	return s.Score == brakeScore && s.LastFailure.Sub(s.firstFailure) >= minFaultDuration
}

// faultDetector watches the whole requests of a process, or its calls to one service.
type faultDetector struct {
	FailureScore              // of the new code
	oldEnded, oldFailed int64 // in the same time as the failures
	isPlain             bool  // the new code fails while the old code works
}

// observe adds the requests of both colours that have ended since the last call.
func (d *faultDetector) observe(now time.Time, newCode, oldCode Counts) {
	d.Add(now, newCode)
	d.oldEnded, d.oldFailed = d.oldEnded+oldCode.Ended, d.oldFailed+oldCode.Failed
	switch isOldKnown := d.oldEnded >= minOldRequests; {
	case d.Score <= 0, now.Sub(d.LastFailure) >= FaultMemory, isOldKnown && 2*d.oldFailed >= d.oldEnded:
		*d = faultDetector{}
	case isOldKnown && d.IsAtLimit():
		d.isPlain = d.isPlain || 5*d.oldFailed <= d.oldEnded
		d.oldEnded, d.oldFailed = 0, 0
	}
}

// brake keeps new requests from a colour that fails plainly.
type brake struct {
	engagedFor atomic.Uint32 // the colour; 0: none
	hasProbe   atomic.Bool

	// Channel.mu guards the rest.
	color    Color
	probeAt  time.Time
	subjects map[Key]*brakeSubject // the keys have no colour
}

type brakeSubject struct {
	faultDetector
	newCode, oldCode Counts // since the last update
}

// count adds requests that have ended.
func (b *brake) count(k Key, counts Counts) {
	subject := Key{Kind: k.Kind.Among(), Name: k.Name}
	if b.color == 0 || !k.Kind.HasEffect() || subject.Kind != Entry && subject.Kind != Attempt {
		return
	}
	if b.subjects[subject] == nil {
		b.subjects[subject] = &brakeSubject{}
	}
	counts = k.Kind.Effect(counts, FullScope)
	if counts.Latencies = (Histogram{}); k.Color == b.color {
		b.subjects[subject].newCode.Add(counts)
	} else {
		b.subjects[subject].oldCode.Add(counts)
	}
}

// update engages or releases the brake for a colour, and reports whether that has changed.
func (b *brake) update(now time.Time, color Color) bool {
	if color != b.color {
		b.color, b.subjects = color, map[Key]*brakeSubject{}
	}
	engagedFor, isRoot := uint32(0), b.subjects[Key{Kind: Entry}] != nil
	for _, s := range b.subjects {
		if s.observe(now, s.newCode, s.oldCode); s.isPlain && isRoot {
			engagedFor = uint32(color)
		}
		s.newCode, s.oldCode = Counts{}, Counts{}
	}
	if now.Sub(b.probeAt).Round(time.Second) >= ProbeInterval {
		b.probeAt = now
		b.hasProbe.Store(true)
	}
	return b.engagedFor.Swap(engagedFor) != engagedFor
}

// IsBraking reports whether the process sends only probes to [Release.MayBrake]. c may be nil.
func (c *Channel) IsBraking() bool { return c != nil && c.brake.engagedFor.Load() != 0 }

// Admit reports whether a new request may go to a colour. While the brake is engaged, it admits one probe
// every few seconds. c may be nil.
func (c *Channel) Admit(color Color) bool {
	return c == nil || c.brake.engagedFor.Load() != uint32(color) || c.brake.hasProbe.CompareAndSwap(true, false)
}
