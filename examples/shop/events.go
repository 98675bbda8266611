package main

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"os"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/examples/shop/internal/tally"
)

// eventPrefix is the prefix of events on a child's standard output, because dubbo-go also writes
// there.
const eventPrefix = "@shop "

// event is a message from a child to the parent.
type event struct {
	Ready     bool             `json:"ready,omitempty"`
	Received  []int64          `json:"received,omitempty"`  // times of received calls, in Unix microseconds
	Crossings map[string]int64 `json:"crossings,omitempty"` // crossings that the SDK has counted in this process, by reason
	Writes    []int64          `json:"writes,omitempty"`    // times of this process's registry writes
	Plain     *callResult      `json:"plain,omitempty"`
	Sent      []string         `json:"sent,omitempty"`    // keys of messages that the broker has confirmed
	Handled   []delivery       `json:"handled,omitempty"` // received messages
	Ran       []tally.ShardRun `json:"ran,omitempty"`     // shards of the settlement
}

// callResult is the result of a call by the caller without the SDK.
type callResult struct {
	Tree *tally.CallNode `json:"tree,omitempty"`
	Err  string          `json:"err,omitempty"`
}

// reporter sends events to the parent. Its methods may be called concurrently.
type reporter struct {
	mu              sync.Mutex
	callTimes       []int64
	sentKeys        []string
	handledMessages []delivery
	shardRuns       []tally.ShardRun
	enc             *json.Encoder
	buf             bytes.Buffer
	out             io.Writer
}

func newReporter() *reporter {
	r := &reporter{out: os.Stdout}
	r.enc = json.NewEncoder(&r.buf)
	return r
}

// send writes one event as one line. It ignores errors: if the parent no longer reads, the child is
// about to end.
func (r *reporter) send(e event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.buf.Reset()
	r.buf.WriteString(eventPrefix)
	if err := r.enc.Encode(e); err == nil {
		_, _ = r.out.Write(r.buf.Bytes())
	}
}

// recordCall records a received call.
func (r *reporter) recordCall() {
	now := time.Now().UnixMicro()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.callTimes = append(r.callTimes, now)
}

// recordSentMessage records a message that the broker has confirmed.
func (r *reporter) recordSentMessage(key string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sentKeys = append(r.sentKeys, key)
}

// recordHandledMessage records a received message.
func (r *reporter) recordHandledMessage(d delivery) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.handledMessages = append(r.handledMessages, d)
}

// recordShardRun records that a shard of the settlement has started or ended.
func (r *reporter) recordShardRun(one tally.ShardRun) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.shardRuns = append(r.shardRuns, one)
}

// run sends the recorded data every 100 ms and at the end. more can add data to each event.
func (r *reporter) run(ctx context.Context, more func(*event)) {
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for {
		ended := false
		select {
		case <-ctx.Done():
			ended = true
		case <-tick.C:
		}
		var e event
		r.mu.Lock()
		e.Received, r.callTimes = r.callTimes, nil
		e.Sent, r.sentKeys = r.sentKeys, nil
		e.Handled, r.handledMessages = r.handledMessages, nil
		e.Ran, r.shardRuns = r.shardRuns, nil
		r.mu.Unlock()
		if more != nil {
			more(&e)
		}
		if e.Received != nil || e.Crossings != nil || e.Writes != nil || e.Sent != nil || e.Handled != nil || e.Ran != nil {
			r.send(e)
		}
		if ended {
			return
		}
	}
}

// parseEvent parses a line of a child's output. ok is false if the line is not an event.
func parseEvent(line []byte) (e event, ok bool) {
	rest, found := bytes.CutPrefix(line, []byte(eventPrefix))
	if !found {
		return event{}, false
	}
	return e, json.Unmarshal(rest, &e) == nil
}
