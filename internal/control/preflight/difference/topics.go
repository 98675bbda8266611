package difference

import (
	"cmp"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	textMissingTopic   = message.Declare("risk.missing-topic", "group %s of %s subscribes to topic %s, which does not exist")
	remedyMissingTopic = message.Declare("remedy.missing-topic", "create the topic, or check its name and its brokers")
)

// MissingTopic is a subscription to a topic that does not exist.
type MissingTopic struct{ Service, Group, Topic string }

// Messages returns the description and the remedy.
func (m MissingTopic) Messages() (text, remedy message.Message) {
	return textMissingTopic.New(m.Group, m.Service, m.Topic), remedyMissingTopic.New()
}

// MissingTopics returns the missing topics of all processes, sorted.
func MissingTopics(reports []sdk.Report) (all []MissingTopic) {
	for i := range reports {
		for group, g := range ReadInventory(&reports[i]).Groups {
			for topic, s := range g.Topics {
				if s.IsMissing && !reports[i].Leaving {
					all = append(all, MissingTopic{reports[i].Identity.Service, group, topic})
				}
			}
		}
	}
	slices.SortFunc(all, func(a, b MissingTopic) int {
		return cmp.Or(cmp.Compare(a.Service, b.Service), cmp.Compare(a.Group, b.Group), cmp.Compare(a.Topic, b.Topic))
	})
	return slices.Compact(all)
}

// diffMissingTopics returns the topics that only the processes of one colour miss.
func (c *Comparison) diffMissingTopics(color sdk.Color) (all []Difference) {
	now, old := c.inventories.Of(color).groups, c.inventories.Of(color.Other()).groups
	for group, g := range now {
		for topic, s := range g.Topics {
			if s.IsMissing && !old[group].Topics[topic].IsMissing {
				all = append(all, Difference{Service: g.service, Change: changeMissing, Kind: "topic", Name: textInGroup.New(topic, group)})
			}
		}
	}
	slices.SortFunc(all, func(a, b Difference) int { return cmp.Compare(a.Name.String(), b.Name.String()) })
	return all
}
