package baseline

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/progress"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Queues are judged by their progress, never by their length. So a standing backlog and an idle topic are no harm.

// Topics has the usual progress of a service's topics and workers, by their names. No function changes a Topics.
type Topics map[string]Topic

// Topic is the usual progress of one topic in one consumer group. [progress.Topic] explains the figures.
type Topic struct {
	Rate     float64       `yaml:"rate,omitempty"` // handler calls a second
	Offered  float64       `yaml:"offered,omitempty"`
	IsUnread bool          `yaml:"unread,omitempty"`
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
	// A backlog that grows is suspicious after suspiciousLag. It is lasting after lastingLag, if it has grown by the
	// messages of waitMargin, and their wait exceeds the usual one by as much.
	suspiciousLag = 10 * time.Second
	lastingLag    = 15 * time.Second
	waitMargin    = 5 * time.Second
	// burstRatio is the multiple of the usual messages from which the producer explains a growing backlog.
	burstRatio = 1.5
	// keptPace is the part of the usual messages that consumers handle if they are no slower than before.
	keptPace = 0.95
)

// queues has the present progress of a service's topics.
type queues struct {
	rates     map[string]float64 // handler calls a second on both colours
	delays    map[sdk.Color]map[string]progress.Topic
	isHandled map[coloredTopic]bool // a process of the colour has finished a call lately
	isPartial bool                  // a consumer's progress cannot be read
}

type coloredTopic struct {
	color sdk.Color
	name  string
}

func newQueues() queues {
	return queues{
		rates: map[string]float64{}, isHandled: map[coloredTopic]bool{},
		delays: map[sdk.Color]map[string]progress.Topic{sdk.Blue: {}, sdk.Green: {}},
	}
}

// addCalls adds the handler calls a second of a process.
func (q *queues) addCalls(color sdk.Color, name string, rate float64) {
	if q.rates[name] += rate; rate > 0 {
		q.isHandled[coloredTopic{color, name}] = true
	}
}

// addProgress adds the delays that a process reports.
func (c *Counts) addProgress(r *sdk.Report) {
	isInRelease := r.Identity.Color != sdk.Neutral && r.Identity.Lane == ""
	if !isInRelease || !slices.Contains(r.Caps, sdk.KindMQ) {
		return
	}
	q, color := &c.seriesOf(Subject{r.Identity.Service, messages}).queues, r.Identity.Color
	sections, err := sdk.ReadSections[progress.Report](r, progress.Section)
	if err != nil {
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
			IsBehind: d.BehindFor.Duration() >= suspiciousLag, IsUnread: d.UnreadFor > 0, Offered: q.delayOf(name, sdk.Blue, sdk.Green).Offered,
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
	return slices.ContainsFunc(slices.Collect(maps.Values(t)), func(t Topic) bool { return t.Stalled > 0 || t.IsBehind || t.IsUnread })
}

// fill returns the topics with those that only other has, and with its offered messages where they are unknown.
func (t Topics) fill(other Topics) Topics {
	if t == nil {
		return other
	}
	filled := fillNames(t, other)
	for name, topic := range filled {
		topic.Offered = cmp.Or(topic.Offered, other[name].Offered)
		if topic.Rate == 0 { // the broker has named the topic before any call was reported
			topic.Rate = other[name].Rate
		}
		filled[name] = topic
	}
	return filled
}

// worst returns the topics with the delays of other, where those are larger. Unknown topics stay unknown.
func (t Topics) worst(other Topics) Topics {
	if t == nil {
		return nil
	}
	worst := maps.Clone(t)
	for name, o := range other {
		u := t[name]
		u.Stalled, u.Pause, u.Wait = max(u.Stalled, o.Stalled), max(u.Pause, o.Pause), max(u.Wait, o.Wait)
		u.IsBehind, u.IsUnread = u.IsBehind || o.IsBehind, u.IsUnread || o.IsUnread
		worst[name] = u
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
		found = append(found, cmp.Or(h.findStall(q.withUnread(h, d), now), q.findLag(h, d, now)))
	}
	return found
}

var (
	textStall = message.Declare("harm.stall", "%s: %s has work on %s, but a queue has made no progress for %s")
	textLag   = message.Declare("harm.lag", "%s: %s falls behind on %s; its messages wait %s, and waited up to %s before")
)

// withUnread counts messages that no member takes as a stall of a colour that handles none. If any process reports a
// stall of its own, that stall explains them.
func (q *queues) withUnread(h Harm, d progress.Topic) progress.Topic {
	isExplained := h.Usual.Topics[d.Name].IsUnread || q.delayOf(d.Name, sdk.Blue, sdk.Green).Stalled > 0
	if d.UnreadFor > 0 && !isExplained && !q.isHandled[coloredTopic{h.Color, d.Name}] {
		d.Stalled, d.StalledFor = 1, d.UnreadFor
	}
	return d
}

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

// findLag returns harm if a backlog grows because fewer messages are handled than before, and no burst explains that.
func (q *queues) findLag(h Harm, d progress.Topic, now time.Time) *Harm {
	usual, lasted, wait := h.Usual.Topics[d.Name], d.BehindFor.Duration(), d.Wait.Duration()
	offered, done, isKnown := q.loadOf(d.Name, usual)
	switch {
	case !isKnown, usual.IsBehind:
		return nil
	case lasted < suspiciousLag, wait <= usual.Wait:
		return nil
	case offered > burstRatio, done >= keptPace:
		return nil
	}
	h.IsLasting = lasted >= lastingLag && min(d.Growth.Duration(), wait-usual.Wait) >= waitMargin
	usualCalls := usual.Rate * lasted.Seconds()
	h.All = max(1, int64(math.Round(offered*usualCalls)))
	h.Bad = max(1, int64(math.Round((offered-done)*usualCalls)))
	return h.asUndone(now, lasted, textLag.New(h.Usual.Service, d.Name, message.Color(h.Color), wait, max(usual.Wait, 2*time.Second)))
}

// loadOf returns the messages of a busy topic that are offered and done on both colours, as multiples of the usual ones.
func (q *queues) loadOf(name string, usual Topic) (offered, done float64, isKnown bool) {
	both := q.delayOf(name, sdk.Blue, sdk.Green)
	shortfall := max(both.Shortfall, both.GroupShortfall)
	switch {
	case usual.Rate < busyRate:
		return 0, 0, false
	case usual.Offered > 0 && both.Offered > 0:
		return both.Offered / usual.Offered, max(0, both.Offered-shortfall) / usual.Offered, true
	}
	// The consumer cannot read its offsets. Its usual calls equal the offered messages only if it had no backlog.
	return (q.rates[name] + shortfall) / usual.Rate, q.rates[name] / usual.Rate, usual.Wait < suspiciousLag
}

// asUndone returns harm by work that is not done. As with failures, Since covers only the newest evidence.
func (h Harm) asUndone(now time.Time, lasted time.Duration, text message.Message) *Harm {
	h.Since = now.Add(-min(lasted, lastingStall+counts.ReportDelay))
	h.Undone = text
	return &h
}
