package mq

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The time between two searches for the readers of dead letters. It doubles after each failure, because a broker
// logs each request for which the consumer lacks the permission.
const (
	minReaderSearchInterval = 5 * time.Minute
	maxReaderSearchInterval = time.Hour
)

// maxReportedReaders limits the size of a report.
const maxReportedReaders = 3

// ReaderLister is a [Driver] that can ask its brokers which consumer groups read a topic.
type ReaderLister interface {
	// ListReaders returns the groups that subscribe to the topic or have offsets in it, with or without the SDK. The
	// topic need not exist.
	ListReaders(ctx context.Context, topic string) (groups []string, err error)
}

// watchDeadLetterReaders reports the consumer groups that would miss the dead letters of the coloured groups, until
// the runner stops. After a failure, the last result stays in the report.
func (r *Runner) watchDeadLetterReaders() {
	lister, ok := r.driver.(ReaderLister)
	if !ok {
		return
	}
	for wait := r.cfg.watchInterval; pause.For(r.ctx, wait+rand.N(wait/4+1)); {
		readers, err := r.findDeadLetterReaders(lister)
		if err != nil {
			r.log.Debug("bluegreen: cannot list the readers of dead letters", "group", r.group, "error", err)
			wait = min(2*wait, maxReaderSearchInterval)
			continue
		}
		r.readers.Store(readers[:min(len(readers), maxReportedReaders)])
		r.client.Recheck()
		wait = minReaderSearchInterval
	}
}

func (r *Runner) findDeadLetterReaders(lister ReaderLister) ([]inventory.DeadLetterReader, error) {
	ctx, cancel := context.WithTimeout(r.ctx, memberQueryTimeout)
	defer cancel()
	topicsByReader := map[string][]string{}
	for _, topic := range inventory.DeadLetterTopics(r.group) {
		groups, err := lister.ListReaders(ctx, topic)
		if err != nil {
			return nil, err
		}
		for _, group := range groups {
			if !hasBaseGroupIn(groups, group) { // a migrated reader counts once
				topicsByReader[group] = append(topicsByReader[group], topic)
			}
		}
		if len(topicsByReader) == 0 { // the base group has no reader
			break
		}
	}
	return inventory.FindDeadLetterReaders(r.group, topicsByReader), nil
}

// hasBaseGroupIn reports whether a group belongs to a colour or a lane of one of the groups.
func hasBaseGroupIn(groups []string, group string) bool {
	return slices.ContainsFunc(groups, func(base string) bool {
		return group == GroupOf(base, sdk.Blue) || group == GroupOf(base, sdk.Green) || strings.HasPrefix(group, GroupOfLane(base, ""))
	})
}
