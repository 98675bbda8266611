package journey

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

// evidence is what clients saw and processes wrote down.
type evidence struct {
	requests []request
	ledger   []script.Line
	// Between these times the bad code ended its processes. A dead process cannot write down what it spoils.
	deadFrom, deadUntil time.Time
	// combinations has the different versions that plans have released together.
	combinations []combination
}

// byWork returns the lines of an event.
func (e *evidence) byWork(event script.Event) map[int64][]script.Line {
	lines := map[int64][]script.Line{}
	for _, l := range e.ledger {
		if l.Event == event {
			lines[l.Work] = append(lines[l.Work], l)
		}
	}
	return lines
}

func (e *evidence) overlapsDeath(from, to time.Time) bool {
	return !e.deadFrom.IsZero() && to.After(e.deadFrom) && from.Before(e.deadUntil)
}

// violations returns the harm that the bad code does not explain.
func (e *evidence) violations() error {
	return errors.Join(
		summarize("requests failed or met two versions", e.wrongRequests()),
		summarize("messages were repeated or left their version", e.wrongMessages()),
		summarize("messages were out of order", e.disorderedMessages()),
		summarize("runs were repeated", e.repeatedRuns()))
}

func (e *evidence) wrongRequests() (found []string) {
	spoiled := e.byWork(script.Spoiled)
	for _, r := range e.requests {
		isExplained := r.err != nil && spoiled[r.work] != nil
		isWhole := r.version() != "" || slices.ContainsFunc(e.combinations, func(c combination) bool { return c.hasServed(r) })
		if !isWhole && !isExplained && !e.overlapsDeath(r.began, r.ended) {
			found = append(found, fmt.Sprintf("%d at %s: %s %v", r.work, r.began.Format(time.StampMilli), r.path, r.err))
		}
	}
	return found
}

func (e *evidence) wrongMessages() (found []string) {
	sent, spoiled := e.byWork(script.Sent), e.byWork(script.Spoiled)
	for work, lines := range e.byWork(script.Handled) {
		handled := lines[0]
		if sent[work] == nil || e.overlapsDeath(handled.At, handled.At) {
			continue
		}
		// When bad code is abandoned, messages behind its first unfinished one come again.
		if len(lines) > len(sent[work]) && len(spoiled) == 0 {
			found = append(found, fmt.Sprintf("%d was handled %d times", work, len(lines)))
		}
		// A colour that has lost its traffic leaves its backlog to the other one.
		if version := sent[work][0].Version; handled.Version != version && !sent[work][0].IsUncolored && e.keepsServing(version, handled.At) {
			found = append(found, fmt.Sprintf("%d went from %s to %s at %s", work, version, handled.Version, handled.At.Format(time.StampMilli)))
		}
	}
	return found
}

// keepsServing reports whether a version still got requests a few seconds after the time. By then the
// gateway has the rules that a consumer had at that time.
func (e *evidence) keepsServing(version string, at time.Time) bool {
	return slices.ContainsFunc(e.requests, func(r request) bool {
		later := r.began.Sub(at)
		return later > 3*time.Second && later < 5*time.Second && r.version() == version
	})
}

func (e *evidence) disorderedMessages() (found []string) {
	last := map[string]int64{}
	for _, l := range e.ledger {
		if before, ok := last[l.Queue]; ok && l.Queue != "" && l.Offset != before+1 {
			found = append(found, fmt.Sprintf("%s: %d after %d", l.Queue, l.Offset, before))
		}
		last[l.Queue] = l.Offset
	}
	return found
}

func (e *evidence) repeatedRuns() (found []string) {
	for work, lines := range e.byWork(script.Ran) {
		if len(lines) > 1 {
			found = append(found, fmt.Sprintf("%d ran %d times", work, len(lines)))
		}
	}
	return found
}

// unfinished returns the messages and runs that are lost, unless they still come.
func (e *evidence) unfinished() error {
	var messages, runs []string
	handled := e.byWork(script.Handled)
	for work, lines := range e.byWork(script.Sent) {
		if handled[work] == nil && work > script.GarbledWork {
			messages = append(messages, fmt.Sprintf("%d, sent at %s", work, lines[0].At.Format(time.StampMilli)))
		}
	}
	ran, spoiled := e.byWork(script.Ran), e.byWork(script.Spoiled)
	ids := slices.Sorted(maps.Keys(ran))
	for i := script.JobShards; i < len(ids); i++ { // the ledger may begin inside a run
		for work := ids[i-1] + 1; work < ids[i]; work++ {
			if spoiled[work] == nil {
				runs = append(runs, fmt.Sprintf("%d, before the run at %s", work, ran[ids[i]][0].At.Format(time.StampMilli)))
			}
		}
	}
	return errors.Join(summarize("messages are not handled", messages), summarize("runs are missing", runs))
}

func summarize(what string, found []string) error {
	if len(found) == 0 {
		return nil
	}
	return fmt.Errorf("%d %s, such as %q", len(found), what, found[:min(len(found), 3)])
}
