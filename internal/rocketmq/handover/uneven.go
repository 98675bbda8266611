package handover

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Uneven is a topic to which only some processes of a consumer group subscribe. This happens, for
// example, when new code subscribes to one more topic while the old code still runs. RocketMQ
// assigns queues of the topic to all members of the group. Messages in the queues of members that
// do not subscribe to the topic wait until these members have ended.
type Uneven struct {
	Service string
	mq.Subscription

	Processes int // number of processes in the group
	Without   int // number of these processes that do not subscribe to the topic
}

// String describes the problem as one line of text.
func (u Uneven) String() string {
	return fmt.Sprintf("%d of %d processes in group %s do not subscribe to topic %s, but are assigned some of its queues; messages in those queues wait until these processes stop",
		u.Without, u.Processes, u.Group, u.Topic)
}

// FindUneven returns the uneven topics of the services, sorted by service, group and topic. It
// ignores processes in lanes, because they have their own groups. It is a pure function.
func FindUneven(reports []sdk.Report, services []string) (all []Uneven) {
	type member struct{ service, group string }
	processes, topics := map[member]int{}, map[member]map[string]int{}
	for _, r := range reports {
		if r.Leaving || r.Identity.Lane != "" || !slices.Contains(services, r.Identity.Service) {
			continue
		}
		for _, c := range r.Messages.Consumers {
			m := member{r.Identity.Service, c.Group}
			if topics[m] == nil {
				topics[m] = map[string]int{}
			}
			processes[m]++
			for _, topic := range c.Topics {
				topics[m][topic]++
			}
		}
	}
	for m, subscribers := range topics {
		for _, topic := range slices.Sorted(maps.Keys(subscribers)) {
			if without := processes[m] - subscribers[topic]; without > 0 {
				all = append(all, Uneven{m.service, mq.Subscription{Group: m.group, Topic: topic}, processes[m], without})
			}
		}
	}
	slices.SortFunc(all, func(a, b Uneven) int {
		return cmp.Or(cmp.Compare(a.Service, b.Service), cmp.Compare(a.Group, b.Group), cmp.Compare(a.Topic, b.Topic))
	})
	return all
}
