package rocketmq

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// Request codes of RocketMQ's remoting protocol. The client library does not export them.
const (
	codeCreateTopic        = 17
	codeUpdateBrokerConfig = 25
	codeGetRoute           = 105
	codeCreateGroup        = 200
)

// readWritePermission is the permission of an ordinary topic.
const readWritePermission = "6"

// CreateTopic creates a topic at the broker, or changes the number of its queues, also while the
// topic is in use. It returns when the name server knows the topic.
func (s *Server) CreateTopic(ctx context.Context, topic string, queues int) error {
	n := strconv.Itoa(queues)
	fields := map[string]string{
		"topic": topic, "defaultTopic": "TBW102", "readQueueNums": n, "writeQueueNums": n, "perm": readWritePermission,
		"topicFilterType": "SINGLE_TAG", "topicSysFlag": "0", "order": "false",
	}
	if err := s.sendRequest(ctx, s.broker.Addr(), codeCreateTopic, fields, nil); err != nil {
		return fmt.Errorf("rocketmq: failed to create topic %q: %w", topic, err)
	}
	return s.awaitRoute(ctx, topic)
}

// CreateGroup creates a consumer group at the broker and the topic for its retries. The group has
// the same settings as one that its first member creates. Without this call, the retry topic is
// created with the first member, and a consumer of the client library receives retries only after
// its next rebalance, up to 20 seconds later.
func (s *Server) CreateGroup(ctx context.Context, group string) error {
	body, err := json.Marshal(map[string]any{
		"groupName": group, "consumeEnable": true, "consumeFromMinEnable": true, "consumeBroadcastEnable": true,
		"retryQueueNums": 1, "retryMaxTimes": 16, "brokerId": 0, "whichBrokerWhenConsumeSlowly": 1,
		"notifyConsumerIdsChangedEnable": true,
	})
	if err != nil {
		return fmt.Errorf("rocketmq: failed to create group %q: %w", group, err)
	}
	if err := s.sendRequest(ctx, s.broker.Addr(), codeCreateGroup, nil, body); err != nil {
		return fmt.Errorf("rocketmq: failed to create group %q: %w", group, err)
	}
	return s.CreateTopic(ctx, "%RETRY%"+group, 1)
}

// SetPermission sets the brokerPermission of the running broker: 6 allows reads and writes, 4 only
// reads. The broker then registers with the name server.
func (s *Server) SetPermission(ctx context.Context, permission string) error {
	return s.sendRequest(ctx, s.broker.Addr(), codeUpdateBrokerConfig, nil, []byte("brokerPermission="+permission))
}

// sendRequest sends one request on a new connection. If the broker requires a login, it uses the
// account of the first user.
func (s *Server) sendRequest(ctx context.Context, addr string, code int, fields map[string]string, body []byte) error {
	admin := remoting.Credentials{AccessKey: s.opts.Admin.AccessKey, SecretKey: s.opts.Admin.SecretKey}
	client := remoting.NewClient(remoting.Options{Credentials: admin, Timeout: probeTimeout})
	defer client.Close()
	_, err := client.Call(ctx, addr, code, fields, body)
	return err
}
