package mq

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Mode is the way in which a consumer receives messages. With the empty Mode, the members of a group
// share the messages and handle them concurrently. Only such a subscription gets groups for colours
// and lanes.
type Mode string

const (
	// Ordered means that the messages of a queue are handled one after the other. This order holds
	// only within one group, so the subscription keeps its base group.
	Ordered Mode = "ordered"
	// Broadcasting means that each process handles every message. A running consumer continues while its
	// colour is drained, and the drain does not wait for it. It pauses in withdrawn code and in a process
	// that starts in a drain, and catches up when the colour is opened.
	Broadcasting Mode = "broadcasting"
)

// Subscriber contains what a process knows about one of its base groups, in addition to the topics
// in [sdk.Consumer].
type Subscriber struct {
	Group string `json:"group"`
	Mode  Mode   `json:"mode,omitempty"`
	// Brokers contains the names of the brokers that have had one of the topics since the start of
	// the process, sorted.
	Brokers []string `json:"brokers,omitempty"`
	// Selectors has the selector of each topic. It is reported in another section.
	Selectors map[string]Selector `json:"-"`
	// Queues has the number of queues of each topic, as far as it is known. It is nil unless the members divide their queues as
	// [sdk.WorkRamp] says. It is reported in another section.
	Queues map[string]int `json:"-"`
	// MissingTopics lists the topics that have not existed since the process subscribed to them. It is reported in
	// another section.
	MissingTopics []string `json:"-"`
	// UsesProxy means that the members use the gRPC protocol of RocketMQ 5.
	UsesProxy bool `json:"proxy,omitempty"`
	// CopiesSettings means that the driver is a [SettingsCopier], and that no proxy hides the brokers from it.
	CopiesSettings bool `json:"copies,omitempty"`
}

// Selector selects messages of a topic.
type Selector struct {
	Expression string // tags such as "a || b", "*" or "" for all, or an SQL92 expression
	IsSQL      bool
}

// Describer is a [Driver] that adds a [Subscriber] to the report of its process.
type Describer interface {
	// Describe must not block. It may be called concurrently.
	Describe() Subscriber
}

// subscriberSection is the name of the report's section with the subscribers.
const subscriberSection = inventory.SubscriberSection

// SubscriberOf returns the subscriber of a base group from the report of a process. If the report
// has none, the result contains only the group.
func SubscriberOf(r *sdk.Report, group string) Subscriber {
	all, _ := sdk.ReadSections[Subscriber](r, subscriberSection) // an invalid section counts as missing
	for _, s := range all {
		if s.Group == group {
			return s
		}
	}
	return Subscriber{Group: group}
}

// subscriberPart adapts the [Describer] of a runner to [sdk.SectionPart].
type subscriberPart struct {
	Describer

	runner *Runner
}

// Behind implements [sdk.Part].
func (subscriberPart) Behind(*sdk.Channel) []sdk.Blocker { return nil }

// Section implements [sdk.SectionPart].
func (p subscriberPart) Section() any {
	if p.runner.hasStopped.Load() {
		return nil
	}
	return p.Describe()
}

// mode returns the mode of the runner's driver.
func (r *Runner) mode() Mode {
	if d, ok := r.driver.(Describer); ok {
		return d.Describe().Mode
	}
	return ""
}

// lacksAllTopics reports whether no topic exists yet. The process then has no broker at which it could join a group.
func (r *Runner) lacksAllTopics() bool {
	d, ok := r.driver.(Describer)
	return ok && len(d.Describe().MissingTopics) == len(r.topics())
}

// inventory returns the subscriptions of the runner, for the comparison of the colours.
func (r *Runner) inventory() inventory.Inventory {
	topics := r.topics()
	if len(topics) == 0 {
		return inventory.Inventory{}
	}
	var described Subscriber
	if d, ok := r.driver.(Describer); ok {
		described = d.Describe()
	}
	g := inventory.Group{IsBroadcast: r.isBroadcasting, DividesQueues: described.Queues != nil, Topics: map[string]inventory.Subscription{}}
	for _, topic := range topics {
		sub := inventory.Subscription{HasColors: r.follower.History().IsOpen(Subscription{r.group, topic}), Queues: described.Queues[topic]}
		sub.IsMissing = slices.Contains(described.MissingTopics, topic)
		if s, ok := described.Selectors[topic]; ok {
			sub.Selector = inventory.NewSelector(s.Expression, s.IsSQL)
		}
		g.Topics[topic] = sub
	}
	return inventory.Inventory{Groups: map[string]inventory.Group{r.group: g}}
}
