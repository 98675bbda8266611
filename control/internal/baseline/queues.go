package baseline

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/progress"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Queues are judged by their progress, never by their length. So a standing backlog and an idle topic are no harm.

// Topics has the usual progress of a service's topics and workers, by their names. No function changes a Topics.
type Topics map[string]Topic

// Topic is the usual progress of one topic in one consumer group. [progress.Topic] explains the figures.
type Topic struct {
	Rate     float64       `yaml:"rate,omitempty"` // handler calls a second
	Stalled  int           `yaml:"stalled,omitempty"`
	Pause    time.Duration `yaml:"pause,omitempty"`
	Wait     time.Duration `yaml:"wait,omitempty"`
	IsBehind bool          `yaml:"behind,omitempty"`
}

const (
	// busyRate is the number of calls a second from which a sample shows how long the calls of a topic may take.
	busyRate = 0.4
	// A stall is lasting after lastingStall, and after pauseRatio times the usual pause.
	lastingStall = 20 * time.Second
	pauseRatio   = 3
	// A wait that grows is suspicious after suspiciousLag. It is lasting after lastingLag, if it has grown by
	// waitMargin, and exceeds the usual one by as much.
	suspiciousLag = 10 * time.Second
	lastingLag    = 15 * time.Second
	waitMargin    = 5 * time.Second
	// burstRatio is the multiple of the usual messages from which the producer explains a growing wait.
	burstRatio = 1.5
	// keptPace is the part of the usual messages that consumers handle if they are no slower than before.
	keptPace = 0.95
)

// queues has the present progress of a service's topics.
type queues struct {
	rates     map[string]float64 // handler calls a second on both colours
	delays    map[sdk.Color]map[string]progress.Topic
	isPartial bool // a consumer has an earlier SDK
}

// addProgress adds the delays that a process reports.
func (c *Counts) addProgress(r *sdk.Report) {
	isInRelease := r.Identity.Color != sdk.Neutral && r.Identity.Lane == ""
	if !isInRelease || !slices.Contains(r.Caps, sdk.KindMQ) {
		return
	}
	q, color := &c.seriesOf(Subject{r.Identity.Service, messages}).queues, r.Identity.Color
	sections, err := sdk.ReadSections[progress.Report](r, progress.Section)
	if err != nil || !slices.Contains(r.Caps, progress.Section) {
		q.isPartial = true
	}
	for _, section := range sections {
		for _, t := range section.Topics {
			q.delays[color][t.Name] = q.delays[color][t.Name].Plus(t)
		}
	}
}

func (q *queues) delayOf(name string, colors ...sdk.Color) (sum progress.Topic) {
	for _, color := range colors {
		sum = sum.Plus(q.delays[color][name])
	}
	return sum
}

// sample returns the stalled and the busiest topics, or nil if their progress is unknown.
func (q *queues) sample(colors []sdk.Color) Topics {
	names := slices.Collect(maps.Keys(q.rates))
	for _, color := range colors {
		names = slices.AppendSeq(names, maps.Keys(q.delays[color]))
	}
	if q.isPartial || len(names) == 0 {
		return nil
	}
	all := Topics{}
	for _, name := range names {
		d := q.delayOf(name, colors...)
		all[name] = Topic{
			Rate: math.Round(10*q.rates[name]) / 10, Stalled: d.Stalled, Pause: d.Pause.Duration(), Wait: d.Wait.Duration(),
			IsBehind: d.BehindFor.Duration() >= suspiciousLag,
		}
	}
	names = slices.SortedFunc(maps.Keys(all), func(a, b string) int {
		return cmp.Or(cmp.Compare(all[b].Stalled, all[a].Stalled), cmp.Compare(all[b].Rate, all[a].Rate), cmp.Compare(a, b))
	})
	for _, name := range names[min(len(names), maxOperationsOfLevel):] {
		delete(all, name)
	}
	return all
}

// hasTrouble reports whether a topic is stalled or falls behind.
func (t Topics) hasTrouble() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(t)), func(t Topic) bool { return t.Stalled > 0 || t.IsBehind })
}

// fill returns the topics with those that only other has.
func (t Topics) fill(other Topics) Topics {
	if t == nil {
		return other
	}
	return fillNames(t, other)
}

// worst returns the topics with the delays of other, where those are larger. Unknown topics stay unknown.
func (t Topics) worst(other Topics) Topics {
	if t == nil {
		return nil
	}
	worst := maps.Clone(t)
	for name, o := range other {
		u := t[name]
		worst[name] = Topic{u.Rate, max(u.Stalled, o.Stalled), max(u.Pause, o.Pause), max(u.Wait, o.Wait), u.IsBehind || o.IsBehind}
	}
	return worst
}

// findDelays returns the harm of each topic on the colour of h. Its elements may be nil.
func (q *queues) findDelays(h Harm, now time.Time) (found []*Harm) {
	if h.Usual.Topics == nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(q.delays[h.Color])) {
		d := q.delays[h.Color][name]
		h.Rate = h.Usual.Topics[name].Rate // the present rate lacks the work that is not done
		found = append(found, cmp.Or(h.findStall(d, now), q.findLag(h, d, now)))
	}
	return found
}

var (
	textStall = message.Declare("harm.stall", "%s: %s has work on %s, but a queue has made no progress for %s")
	textLag   = message.Declare("harm.lag", "%s: %s falls behind on %s; its messages wait %s, and waited up to %s before")
)

// findStall returns harm if more queues are stalled than usual. A call of a quiet topic may take any time, so only
// its blocked queues count.
func (h Harm) findStall(d progress.Topic, now time.Time) *Harm {
	usual := h.Usual.Topics[d.Name]
	stalled, lasted := d.Stalled, d.StalledFor.Duration()
	if usual.Rate < busyRate {
		stalled = d.Blocked
	}
	if usual.Stalled > 0 { // the longest stall is the usual one
		lasted = d.NewestStall.Duration()
	}
	if stalled <= usual.Stalled || lasted <= usual.Pause {
		return nil
	}
	h.IsLasting = lasted >= max(lastingStall, pauseRatio*usual.Pause)
	h.All = max(1, int64(usual.Rate*lasted.Seconds()))
	h.Bad = h.All
	return h.asUndone(now, lasted, textStall.New(h.Usual.Service, d.Name, message.Color(h.Color), lasted))
}

// findLag returns harm if messages wait longer and longer because fewer of them are handled, and no burst explains that.
func (q *queues) findLag(h Harm, d progress.Topic, now time.Time) *Harm {
	usual, lasted, wait := h.Usual.Topics[d.Name], d.BehindFor.Duration(), d.Wait.Duration()
	offered := q.rates[d.Name] + q.delayOf(d.Name, sdk.Blue, sdk.Green).Shortfall
	lateStart := h.Usual.fullRate() / max(h.Usual.Rate, busyRate) // corrects a rate from the first seconds of counting
	if len(h.Usual.Topics) > 1 {
		// Another topic may have raised the rate of the service since, such as one with delayed messages.
		lateStart = 1
	}
	pace := keptPace
	if usual.Wait >= suspiciousLag {
		// A consumer with a standing backlog cannot make up for the pause in which its queues move to the other colour.
		const keptPaceWithBacklog = 0.7
		pace = keptPaceWithBacklog
	}
	switch {
	case usual.Rate < busyRate, usual.IsBehind:
		return nil
	case lasted < suspiciousLag, wait <= usual.Wait:
		return nil
	case offered > burstRatio*lateStart*usual.Rate, q.rates[d.Name] >= pace*lateStart*usual.Rate:
		return nil
	}
	h.IsLasting = lasted >= lastingLag && min(d.Growth.Duration(), wait-usual.Wait) >= waitMargin
	h.All = max(1, int64(offered*lasted.Seconds()))
	h.Bad = max(1, int64(d.Shortfall*lasted.Seconds()))
	return h.asUndone(now, lasted, textLag.New(h.Usual.Service, d.Name, message.Color(h.Color), wait, max(usual.Wait, 2*time.Second)))
}

// asUndone returns harm by work that is not done. As with failures, Since covers only the newest evidence.
func (h Harm) asUndone(now time.Time, lasted time.Duration, text message.Message) *Harm {
	h.Since = now.Add(-min(lasted, lastingStall+reportDelay))
	h.Undone = text
	return &h
}
