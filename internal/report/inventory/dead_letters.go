package inventory

import (
	"maps"
	"slices"
)

// DeadLetterReader is a consumer group that reads the dead letters of a base group, but not those of both coloured
// groups.
type DeadLetterReader struct {
	Group         string   `json:"group"`
	MissingTopics []string `json:"missingTopics"`
}

// DeadLetterTopics returns the topics for the dead letters of a base group and of its coloured groups, in this order.
func DeadLetterTopics(group string) []string {
	base := "%DLQ%" + group
	return []string{base, base + "__blue", base + "__green"}
}

// FindDeadLetterReaders returns the readers for a base group, sorted. topicsByReader has the topics of each consumer
// group.
func FindDeadLetterReaders(group string, topicsByReader map[string][]string) (all []DeadLetterReader) {
	for _, reader := range slices.Sorted(maps.Keys(topicsByReader)) {
		topics := DeadLetterTopics(group)
		isRead := func(topic string) bool { return slices.Contains(topicsByReader[reader], topic) }
		if !isRead(topics[0]) {
			continue
		}
		if missing := slices.DeleteFunc(topics, isRead); len(missing) > 0 {
			all = append(all, DeadLetterReader{reader, missing})
		}
	}
	return all
}
