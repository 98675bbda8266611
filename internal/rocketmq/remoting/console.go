package remoting

import (
	"context"
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Reply sends the answer to a request of a server. It does nothing if the connection is lost, because
// the server has then given up the request.
func (c *Client) Reply(ctx context.Context, addr string, request, answer *Command) {
	var to *conn
	c.mu.Lock()
	if l := c.conns[addr]; l != nil {
		to = l.conn
	}
	c.mu.Unlock()
	answer.Language, answer.Version, answer.Opaque, answer.Flag = Language, Version, request.Opaque, FlagResponse
	if frame, err := answer.Encode(); err == nil && to != nil && !request.IsOneWay() {
		_ = to.write(ctx, frame) // a failure closes the connection
	}
}

// Reply is [Client.Reply].
func (c *Cluster) Reply(ctx context.Context, addr string, request, answer *Command) {
	c.client.Reply(ctx, addr, request, answer)
}

// EncodeQueueTable writes a map as RocketMQ does. Its keys are objects, so the result is not valid JSON.
func EncodeQueueTable[V int64 | map[string]any](table map[Queue]V) string {
	var entries []string
	for q, v := range table {
		key, _ := json.Marshal(wireQueue(q))
		text, _ := json.Marshal(v) // the values are numbers and booleans
		entries = append(entries, string(key)+":"+string(text))
	}
	slices.Sort(entries)
	return "{" + strings.Join(entries, ",") + "}"
}

var queueOffsetPattern = regexp.MustCompile(`(\{[^{}]*\})\s*[:,]\s*(\d+)`)

// ParseQueueOffsets returns the offsets in the body of [ReqResetClientOffset]. It skips invalid entries.
func ParseQueueOffsets(body []byte) map[Queue]int64 {
	offsets := map[Queue]int64{}
	for _, entry := range queueOffsetPattern.FindAllSubmatch(body, -1) {
		var q wireQueue
		if offset, err := strconv.ParseInt(string(entry[2]), 10, 64); err == nil && json.Unmarshal(entry[1], &q) == nil {
			offsets[Queue(q)] = offset
		}
	}
	return offsets
}
