package rocketmq

import (
	"bufio"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"strconv"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// Request codes of RocketMQ's remoting protocol. The client library does not export them.
const (
	codeCreateTopic = 17
	codeRoute       = 105
	codeCreateGroup = 200
)

// readAndWrite is the permission of an ordinary topic.
const readAndWrite = "6"

// CreateTopic creates a topic at the broker, or changes the number of its queues, also while the
// topic is in use. It returns when the name server knows the topic.
func (s *Server) CreateTopic(ctx context.Context, topic string, queues int) error {
	n := strconv.Itoa(queues)
	fields := map[string]string{
		"topic": topic, "defaultTopic": "TBW102", "readQueueNums": n, "writeQueueNums": n, "perm": readAndWrite,
		"topicFilterType": "SINGLE_TAG", "topicSysFlag": "0", "order": "false",
	}
	if err := s.call(ctx, s.broker.Addr(), codeCreateTopic, fields, nil); err != nil {
		return fmt.Errorf("rocketmq: create topic %q: %w", topic, err)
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
		return fmt.Errorf("rocketmq: create group %q: %w", group, err)
	}
	if err := s.call(ctx, s.broker.Addr(), codeCreateGroup, nil, body); err != nil {
		return fmt.Errorf("rocketmq: create group %q: %w", group, err)
	}
	return s.CreateTopic(ctx, "%RETRY%"+group, 1)
}

// command is the header of a request or an answer.
type command struct {
	Code     int               `json:"code"`
	Language string            `json:"language"`
	Version  int               `json:"version"`
	Opaque   int               `json:"opaque"`
	Flag     int               `json:"flag"`
	Remark   string            `json:"remark,omitempty"`
	Fields   map[string]string `json:"extFields,omitempty"`
}

// maxAnswer is much larger than any answer to these requests.
const maxAnswer = 1 << 20

// call sends one request. If the broker requires a login, it uses the account of the first user.
func (s *Server) call(ctx context.Context, addr string, code int, fields map[string]string, body []byte) error {
	admin := s.opts.Admin
	if admin.AccessKey == "" {
		return call(ctx, addr, code, fields, body)
	}
	client := remoting.NewClient(remoting.Options{Credentials: remoting.Credentials{AccessKey: admin.AccessKey, SecretKey: admin.SecretKey}})
	defer client.Close()
	_, err := client.Call(ctx, addr, code, fields, body)
	return err
}

// call sends one request on a new connection. It returns an error if the answer does not report
// success.
func call(ctx context.Context, addr string, code int, fields map[string]string, body []byte) error {
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", addr)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	head, err := json.Marshal(command{Code: code, Language: "GO", Opaque: 1, Fields: fields})
	if err != nil {
		return err
	}
	out := binary.BigEndian.AppendUint32(nil, uint32(4+len(head)+len(body)))
	out = binary.BigEndian.AppendUint32(out, uint32(len(head)))
	if _, err := conn.Write(append(append(out, head...), body...)); err != nil {
		return err
	}
	answer, err := readHead(bufio.NewReader(conn))
	if err != nil {
		return fmt.Errorf("answer to request %d: %w", code, err)
	}
	if answer.Code != 0 {
		return fmt.Errorf("request %d refused with code %d: %s", code, answer.Code, answer.Remark)
	}
	return nil
}

func readHead(r io.Reader) (c command, err error) {
	var lengths [8]byte
	if _, err := io.ReadFull(r, lengths[:]); err != nil {
		return c, err
	}
	all, head := binary.BigEndian.Uint32(lengths[:4]), binary.BigEndian.Uint32(lengths[4:])
	if all > maxAnswer || head > all {
		return c, fmt.Errorf("a frame of %d bytes with a head of %d", all, head)
	}
	text := make([]byte, head)
	if _, err := io.ReadFull(r, text); err != nil {
		return c, err
	}
	return c, json.Unmarshal(text, &c)
}
