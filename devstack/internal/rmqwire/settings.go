package rmqwire

import (
	"encoding/json"
	"maps"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// groupSettings contains the settings of a consumer group, in the order of a real broker. The
// server stores settings without an effect here too, and returns them on request.
type groupSettings struct {
	Attributes           map[string]string `json:"attributes"`
	BrokerID             int64             `json:"brokerId"`
	Broadcast            bool              `json:"consumeBroadcastEnable"`
	Enabled              bool              `json:"consumeEnable"`
	ConsumeFromMinOffset bool              `json:"consumeFromMinEnable"`
	Orderly              bool              `json:"consumeMessageOrderly"`
	TimeoutMinutes       int               `json:"consumeTimeoutMinute"`
	Name                 string            `json:"groupName"`
	RetryPolicy          json.RawMessage   `json:"groupRetryPolicy"`
	SysFlag              int               `json:"groupSysFlag"`
	NotifyChanges        bool              `json:"notifyConsumerIdsChangedEnable"`
	// Number of retries after which a message becomes a dead letter.
	MaxRetries       int             `json:"retryMaxTimes"`
	RetryQueueCount  int             `json:"retryQueueNums"`
	Subscriptions    json.RawMessage `json:"subscriptionDataSet,omitempty"`
	BrokerIDWhenSlow int64           `json:"whichBrokerWhenConsumeSlowly"`
}

// newGroupSettings returns the default settings of a group.
func newGroupSettings(name string) *groupSettings {
	return &groupSettings{
		Attributes: map[string]string{}, Broadcast: true, Enabled: true, ConsumeFromMinOffset: true, TimeoutMinutes: 15, Name: name,
		RetryPolicy: json.RawMessage(`{"type":"CUSTOMIZED"}`), NotifyChanges: true, MaxRetries: 16, RetryQueueCount: 1, BrokerIDWhenSlow: 1,
	}
}

func (b *Broker) updateGroup(_ peer, c *remoting.Command) *remoting.Command {
	settings := newGroupSettings("")
	if err := json.Unmarshal(c.Body, settings); err != nil {
		return errorAnswer(remoting.CodeSystemError, "group: %v", err)
	}
	if !isValidName(settings.Name) {
		return errorAnswer(remoting.CodeSystemError, "the group[%s] is illegal", settings.Name)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	g := b.groupData(settings.Name)
	if bad := settings.applyAttributes(g.settings); bad != nil {
		return bad
	}
	g.settings = settings
	return newAnswer(remoting.CodeSuccess)
}

// applyAttributes replaces the changes in s, "+name" and "-name", with the resulting attributes.
// old is nil for a new group. Unlike a real broker, it accepts all names.
func (s *groupSettings) applyAttributes(old *groupSettings) *remoting.Command {
	result := map[string]string{}
	if old != nil {
		maps.Copy(result, old.Attributes)
	}
	for key, value := range s.Attributes {
		switch {
		case strings.HasPrefix(key, "+"):
			result[key[1:]] = value
		case old == nil:
			return errorAnswer(remoting.CodeSystemError, "only add attribute is supported while creating topic. key: %s", key)
		case strings.HasPrefix(key, "-"):
			delete(result, key[1:])
		default:
			return errorAnswer(remoting.CodeSystemError, "wrong format key: %s", key)
		}
	}
	s.Attributes = result
	return nil
}

// deleteGroup deletes the settings of a group, and its offsets if requested. The members remain,
// and their next request creates the group again if the broker is configured to do so.
func (b *Broker) deleteGroup(_ peer, c *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	if g := b.groups[c.Fields["groupName"]]; g != nil {
		g.settings = nil
		if c.Fields["cleanOffset"] == "true" {
			clear(g.offsets)
			clear(g.resetOffsets)
		}
	}
	return newAnswer(remoting.CodeSuccess)
}

func (b *Broker) getGroups(peer, *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	table := map[string]*groupSettings{}
	for name, g := range b.groups {
		if g.settings != nil {
			table[name] = g.settings
		}
	}
	return jsonAnswer(map[string]any{
		"dataVersion": dataVersion{}, "forbiddenTable": struct{}{}, "subscriptionGroupTable": table,
	})
}

func (b *Broker) getGroup(_ peer, c *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	g := b.getOrAutoCreateGroup(c.Fields["group"])
	if g == nil {
		return errorAnswer(remoting.CodeGroupMissing, "No group in this broker")
	}
	return jsonAnswer(g.settings)
}

// dataVersion is the version of settings, which real brokers use to synchronize them. Here it is
// always zero.
type dataVersion struct {
	Counter      int64 `json:"counter"`
	StateVersion int64 `json:"stateVersion"`
	Timestamp    int64 `json:"timestamp"`
}
