package remoting

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Members returns the client IDs of a group's members on the brokers, sorted and without
// duplicates. It returns none if the group does not exist. If brokers fail, it returns the members
// on the others together with the error.
func (c *Cluster) Members(ctx context.Context, brokers []Broker, group string) ([]string, error) {
	ids, errs := make([][]string, len(brokers)), make([]error, len(brokers))
	var all sync.WaitGroup
	for i, b := range brokers {
		all.Go(func() { ids[i], errs[i] = c.MembersOnBroker(ctx, b, group) })
	}
	all.Wait()
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(ids...)))), errors.Join(errs...)
}

// MembersOnBroker returns the client IDs of a group's members on one broker.
func (c *Cluster) MembersOnBroker(ctx context.Context, b Broker, group string) ([]string, error) {
	var body struct {
		IDs         []string `json:"consumerIdList"`
		Connections []struct {
			ID string `json:"clientId"`
		} `json:"connectionSet"`
	}
	fields := map[string]string{"consumerGroup": group}
	answer, err := c.client.Call(ctx, b.Addr, ReqGetConsumerList, fields, nil)
	if first := err; HasCode(first, CodeSystemError) {
		// This answer has no code for a group without members. The request for the connections has one.
		answer, err = c.client.Call(ctx, b.Addr, ReqGetConsumerConnection, fields, nil)
		if HasCode(err, CodeConsumerOffline) || IsRefusal(err) && isNoMembersError(first, c.IsBehindProxy()) {
			return nil, nil
		}
		if err != nil {
			err = errors.Join(first, err)
		}
	}
	if err == nil {
		err = json.Unmarshal(answer.Body, &body)
	}
	if err != nil {
		return nil, textMembersUnlisted.NewError(group, b.Name, err)
	}
	for _, connection := range body.Connections {
		body.IDs = append(body.IDs, connection.ID)
	}
	return body.IDs, nil
}

// isNoMembersError reports whether the text of an answer means that a group has no members. It is needed only for
// users who may not list connections. Brokers answer with a sentence. Proxies (5.3.3) answer with a null pointer
// exception, whose text may be empty.
func isNoMembersError(err error, proxy bool) bool {
	answer, ok := errors.AsType[*AnswerError](err)
	switch {
	case !ok || answer.Code != CodeSystemError:
		return false
	case proxy:
		return answer.Remark == "" || strings.Contains(answer.Remark, "ConsumerGroupInfo.getAllClientId()")
	}
	return strings.Contains(answer.Remark, "no consumer for this group")
}

// BrokersWithoutGroup returns the brokers that do not have the group.
func (c *Cluster) BrokersWithoutGroup(ctx context.Context, brokers []Broker, group string) (missing []Broker, err error) {
	for _, b := range brokers {
		groups, err := c.readGroupSettings(ctx, b)
		if err != nil {
			return nil, textFindGroup.NewError(group, b.Name, err)
		}
		if _, ok := groups[group]; !ok {
			missing = append(missing, b)
		}
	}
	return missing, nil
}

// GroupNames returns the names of all groups of a broker.
func (c *Cluster) GroupNames(ctx context.Context, b Broker) (map[string]bool, error) {
	groups, err := c.readGroupSettings(ctx, b)
	if err != nil {
		return nil, textGroupsUnlisted.NewError(b.Name, err)
	}
	names := make(map[string]bool, len(groups))
	for name := range groups {
		names[name] = true
	}
	return names, nil
}

// readGroupSettings returns the settings of all groups of a broker. The answer can have megabytes.
func (c *Cluster) readGroupSettings(ctx context.Context, b Broker) (map[string]json.RawMessage, error) {
	answer, err := c.client.Call(ctx, b.Addr, ReqGetAllGroups, nil, nil)
	if err != nil {
		return nil, err
	}
	var body struct {
		Groups map[string]json.RawMessage `json:"subscriptionGroupTable"`
	}
	if err := json.Unmarshal(quoteNumericKeys(answer.Body), &body); err != nil {
		return nil, err
	}
	return body.Groups, nil
}

// EnsureGroup creates a group on each of the brokers that does not have it. It copies the settings
// of the group like on that broker, or uses default settings if that group does not exist.
func (c *Cluster) EnsureGroup(ctx context.Context, brokers []Broker, group, like string) error {
	for _, b := range brokers {
		if err := c.ensureGroupOnBroker(ctx, b, group, like); err != nil {
			return fmt.Errorf("failed to create group %s on broker %s: %w", group, b.Name, err)
		}
	}
	return nil
}

func (c *Cluster) ensureGroupOnBroker(ctx context.Context, b Broker, group, like string) error {
	groups, err := c.readGroupSettings(ctx, b)
	if err != nil {
		return err
	}
	if _, ok := groups[group]; ok {
		return nil
	}
	settings := map[string]any{
		"consumeEnable": true, "consumeFromMinEnable": true, "consumeBroadcastEnable": true, "retryQueueNums": 1,
		"retryMaxTimes": 16, "brokerId": 0, "whichBrokerWhenConsumeSlowly": 1, "notifyConsumerIdsChangedEnable": true,
	}
	if model, ok := groups[like]; ok {
		clear(settings)
		if err := json.Unmarshal(model, &settings); err != nil {
			return fmt.Errorf("failed to parse the settings of group %s: %w", like, err)
		}
	}
	settings["groupName"] = group
	if attributes, ok := settings["attributes"].(map[string]any); ok {
		added := map[string]any{}
		for name, value := range attributes {
			added["+"+name] = value // brokers return the names without the sign, but need it to create them
		}
		settings["attributes"] = added
	}
	body, err := json.Marshal(settings)
	if err != nil {
		return err
	}
	if _, err = c.client.Call(ctx, b.Addr, ReqUpdateGroup, nil, body); IsForbidden(err) && !hasDefaultDelivery(groups[like]) {
		return message.Because.NewError(ErrOwnSettings, err)
	}
	return err
}

// ErrOwnSettings is part of a refusal to create a group. It means that a group with default settings would deliver messages
// in another way.
var ErrOwnSettings = errors.New("its model has other settings than the default ones")

// hasDefaultDelivery reports whether a group has the default settings for the order and the retries of its messages.
func hasDefaultDelivery(settings json.RawMessage) bool {
	const defaultRetries = 16
	group := struct {
		Retries   int  `json:"retryMaxTimes"`
		IsOrdered bool `json:"consumeMessageOrderly"`
		Policy    struct {
			Exponential map[string]any `json:"exponentialRetryPolicy"`
			Customized  map[string]any `json:"customizedRetryPolicy"`
		} `json:"groupRetryPolicy"`
	}{Retries: defaultRetries}
	_ = json.Unmarshal(settings, &group) // a missing model has default settings
	return group.Retries == defaultRetries && !group.IsOrdered && group.Policy.Exponential == nil && group.Policy.Customized == nil
}

// DeleteGroup deletes a group and its offsets. It is not an error if a broker does not have the
// group.
func (c *Cluster) DeleteGroup(ctx context.Context, brokers []Broker, group string) error {
	for _, b := range brokers {
		fields := map[string]string{"groupName": group, "cleanOffset": "true", "removeOffset": "true"} // the second name is that of RocketMQ 4
		_, err := c.client.Call(ctx, b.Addr, ReqDeleteGroup, fields, nil)
		if err != nil {
			return fmt.Errorf("failed to delete group %s on broker %s: %w", group, b.Name, err)
		}
	}
	return nil
}

// DeleteTopic deletes a topic on brokers and name servers. It is not an error if it does not exist.
func (c *Cluster) DeleteTopic(ctx context.Context, brokers []Broker, topic string) error {
	fields := map[string]string{"topic": topic}
	for _, b := range brokers {
		if _, err := c.client.Call(ctx, b.Addr, ReqDeleteTopicBroker, fields, nil); err != nil && !isInvalidName(err) {
			return fmt.Errorf("failed to delete topic %s on broker %s: %w", topic, b.Name, err)
		}
	}
	if c.usesProxies {
		return nil
	}
	for _, addr := range c.nameServers() {
		if _, err := c.client.Call(ctx, addr, ReqDeleteTopicName, fields, nil); err != nil {
			return fmt.Errorf("failed to delete topic %s on name server %s: %w", topic, addr, err)
		}
	}
	return nil
}

// isInvalidName reports whether a broker has refused the name of a topic, which therefore does not
// exist. RocketMQ 4 does this for the retry topics with "+" of later versions.
func isInvalidName(err error) bool {
	answer, ok := errors.AsType[*AnswerError](err)
	return ok && (strings.Contains(answer.Remark, "illegal characters") || strings.Contains(answer.Remark, "longer than topic max length"))
}

// BrokerSetting returns the value of a broker's setting, or "" if the setting does not exist.
func (c *Cluster) BrokerSetting(ctx context.Context, b Broker, name string) (string, error) {
	answer, err := c.client.Call(ctx, b.Addr, ReqGetBrokerConfig, nil, nil)
	if err != nil {
		return "", fmt.Errorf("failed to read setting %s of broker %s: %w", name, b.Name, err)
	}
	return parseSetting(string(answer.Body), name), nil
}

// EnsureTopic creates a topic on each of the brokers that does not have it.
func (c *Cluster) EnsureTopic(ctx context.Context, brokers []Broker, topic string, queues int) error {
	route, err := c.Route(ctx, topic)
	if err != nil && !errors.Is(err, ErrNoTopic) {
		return err
	}
	for _, b := range brokers {
		if route.countQueuesOnBroker(b.Name) > 0 {
			continue
		}
		if err := c.createOrUpdateTopic(ctx, b, topic, queues); err != nil {
			return err
		}
	}
	return nil
}

// createOrUpdateTopic creates a topic on a broker, or changes its number of queues.
func (c *Cluster) createOrUpdateTopic(ctx context.Context, b Broker, topic string, queues int) error {
	_, err := c.client.Call(ctx, b.Addr, ReqUpdateTopic, map[string]string{
		"topic": topic, "defaultTopic": "TBW102", "readQueueNums": strconv.Itoa(queues), "writeQueueNums": strconv.Itoa(queues),
		"perm": "6", "topicFilterType": "SINGLE_TAG", "topicSysFlag": "0", "order": "false",
	}, nil)
	if err != nil {
		return fmt.Errorf("failed to create topic %s on broker %s: %w", topic, b.Name, err)
	}
	return nil
}

// parseSetting returns the value from the line name=value.
func parseSetting(text, name string) string {
	for line := range strings.Lines(text) {
		if k, v, ok := strings.Cut(strings.TrimSpace(line), "="); ok && k == name {
			return v
		}
	}
	return ""
}
