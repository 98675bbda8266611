package job

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// A process whose clock is far ahead starts a shard for a future trigger time. No process can tell
// which clock is wrong. So the claim records the trigger times that a start has jumped over. They
// have never run, and a process whose clock is among them may start them. Each trigger time still
// runs at most once.
const (
	maxClockDifference = time.Minute // clocks that differ by less count as equal
	maxSkippedRanges   = 5           // per claim
	maxSkippedRangeAge = 7 * 24 * time.Hour
	// futureClaimPollInterval is the time between two reads of a claim whose trigger time is in the future.
	futureClaimPollInterval = 30 * time.Second
)

// skippedRange contains the trigger times between start and end, excluding both. None of them has run.
type skippedRange struct{ start, end time.Time }

func (g skippedRange) contains(t time.Time) bool { return !t.Before(g.start) && t.Before(g.end) }

// skippedRanges parses Skipped. It ignores entries that it cannot read.
func (c Claim) skippedRanges() (all []skippedRange) {
	for text := range strings.FieldsSeq(c.Skipped) {
		var g skippedRange
		after, before, _ := strings.Cut(text, "/")
		if g.start.UnmarshalText([]byte(after)) == nil && g.end.UnmarshalText([]byte(before)) == nil {
			all = append(all, g)
		}
	}
	return all
}

func formatSkippedRanges(all []skippedRange) string {
	texts := make([]string, len(all))
	for i, g := range all {
		texts[i] = g.start.UTC().Format(time.RFC3339Nano) + "/" + g.end.UTC().Format(time.RFC3339Nano)
	}
	return strings.Join(texts, " ")
}

// withSkippedRange returns the claim with one more gap. Of the others, it keeps the longest recent ones.
func (c Claim) withSkippedRange(g skippedRange) Claim {
	others := slices.DeleteFunc(c.skippedRanges(), func(old skippedRange) bool { return g.start.Sub(old.end) > maxSkippedRangeAge })
	slices.SortStableFunc(others, func(a, b skippedRange) int { return cmp.Compare(b.end.Sub(b.start), a.end.Sub(a.start)) })
	c.Skipped = formatSkippedRanges(append(others[:min(len(others), maxSkippedRanges-1)], g))
	return c
}

// At returns the claim for a process whose clock shows now. If a clock that is far ahead has jumped
// over the present, Fire is the newest trigger time that was started before the present.
func (c Claim) At(now time.Time) Claim {
	gaps, newest, hasReturned := c.skippedRanges(), laterTime(c.Fire, c.Ahead), !c.Ahead.IsZero()
	for i := range gaps {
		if hasReturned && gaps[i].contains(c.Fire) {
			gaps[i].start = c.Fire
		}
	}
	c.Fire, c.Ahead, c.Skipped = newest, time.Time{}, formatSkippedRanges(gaps)
	at := slices.IndexFunc(gaps, func(g skippedRange) bool { return g.contains(now) })
	if at >= 0 && (hasReturned || c.IsAhead(now)) {
		c.Fire, c.Ahead = gaps[at].start, newest
		if c.Fire.IsZero() { // the job did not exist yet, so it has missed nothing
			c.Fire = now.Add(-maxClockDifference).UTC()
		}
	}
	return c
}

// IsAhead reports whether Fire is so far in the future that a clock must be wrong. If this holds for
// the result of [Claim.At], the shard does not run until then.
func (c Claim) IsAhead(now time.Time) bool { return c.Fire.Sub(now) > maxClockDifference }

// effectiveClaim returns the claim by which a process decides. Trigger times up to since count as handled,
// unless a clock that is far ahead has set since.
func (c Claim) effectiveClaim(since, now time.Time) Claim {
	if c.Token == 0 && !since.IsZero() {
		c = c.withSkippedRange(skippedRange{end: since})
	}
	if !c.Ahead.IsZero() {
		c.Ahead = laterTime(c.Ahead, since)
	} else {
		c.Fire = laterTime(c.Fire, since)
	}
	return c.At(now)
}

// recordSkippedTimes returns the claim c of a new start with the trigger times since before that it has
// jumped over.
func (j *Job) recordSkippedTimes(c Claim, before time.Time) Claim {
	if first := j.schedule.Next(before); c.Lane != "" || first.IsZero() || c.Fire.Sub(first) <= maxClockDifference {
		return c
	}
	return c.withSkippedRange(skippedRange{before, c.Fire})
}

// logFutureClaim logs once for each claim that a wrong clock has written it.
func (j *Job) logFutureClaim(it *shardState, c Claim, now time.Time) {
	newest := laterTime(c.Fire, c.Ahead)
	if newest.Sub(now) <= maxClockDifference || it.markFutureTriggerLogged(newest) {
		return
	}
	if c.IsAhead(now) {
		j.log.Error("bluegreen: a shard does not run, because its last trigger time is in the future; check the clocks of this host and of the host that ran it",
			"item", it.number, "fire", newest, "host", c.Host)
		return
	}
	j.log.Warn("bluegreen: another host ran a shard for a trigger time in the future; scheduling the shard by the local clock; check the clocks of both hosts",
		"item", it.number, "fire", newest, "host", c.Host)
}
