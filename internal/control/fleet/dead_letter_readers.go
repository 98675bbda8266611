package fleet

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// FindDeadLetterReaders returns the consumer groups that miss dead letters if a base group is migrated, sorted. It
// takes the topics of a reader from the reports of that reader. The members of the base group report the other readers
// that their brokers know. It ignores the processes of lanes.
func FindDeadLetterReaders(reports []sdk.Report, group string) []inventory.DeadLetterReader {
	topicsByReader := map[string][]string{}
	var onBrokers []inventory.DeadLetterReader
	for i := range reports {
		r := &reports[i]
		if r.Identity.Lane != "" {
			continue
		}
		for _, c := range r.Messages.Consumers {
			topicsByReader[c.Group] = append(topicsByReader[c.Group], c.Topics...)
			if c.Group == group {
				onBrokers = append(onBrokers, readersOnBrokers(r, group)...)
			}
		}
	}
	for _, reader := range onBrokers {
		if _, isKnown := topicsByReader[reader.Group]; !isKnown {
			isMissing := func(topic string) bool { return slices.Contains(reader.MissingTopics, topic) }
			topicsByReader[reader.Group] = slices.DeleteFunc(inventory.DeadLetterTopics(group), isMissing)
		}
	}
	return inventory.FindDeadLetterReaders(group, topicsByReader)
}

func readersOnBrokers(r *sdk.Report, group string) (all []inventory.DeadLetterReader) {
	for _, s := range GroupStates(r) {
		if s.Group == group {
			all = append(all, s.DeadLetterReaders...)
		}
	}
	return all
}
