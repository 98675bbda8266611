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

// eventMark is the prefix of events on a child's standard output, because dubbo-go also writes
// there.
const eventMark = "@shop "

// event is a message from a child to the parent.
type event struct {
	Ready     bool             `json:"ready,omitempty"`
	Received  []int64          `json:"received,omitempty"`  // times of received calls, in Unix microseconds
	Crossings map[string]int64 `json:"crossings,omitempty"` // crossings that the SDK has counted in this process, by reason
	Writes    []int64          `json:"writes,omitempty"`    // times of this process's registry writes
	Plain     *plainCall       `json:"plain,omitempty"`
	Sent      []string         `json:"sent,omitempty"`    // keys of messages that the broker has confirmed
	Handled   []delivery       `json:"handled,omitempty"` // received messages
	Ran       []tally.Run      `json:"ran,omitempty"`     // shards of the settlement
}

// plainCall is the result of a call by the caller without the SDK.
type plainCall struct {
	Tree *tally.Node `json:"tree,omitempty"`
	Err  string      `json:"err,omitempty"`
}

// reporter sends events to the parent. Its methods may be called concurrently.
type reporter struct {
	mu       sync.Mutex
	received []int64
	keys     []string
	messages []delivery
	runs     []tally.Run
	enc      *json.Encoder
	buf      bytes.Buffer
	out      io.Writer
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
	r.buf.WriteString(eventMark)
	if err := r.enc.Encode(e); err == nil {
		_, _ = r.out.Write(r.buf.Bytes())
	}
}

// receive records a received call.
func (r *reporter) receive() {
	now := time.Now().UnixMicro()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.received = append(r.received, now)
}

// sent records a message that the broker has confirmed.
func (r *reporter) sent(key string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.keys = append(r.keys, key)
}

// handled records a received message.
func (r *reporter) handled(d delivery) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.messages = append(r.messages, d)
}

// ran records that a shard of the settlement has started or ended.
func (r *reporter) ran(one tally.Run) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.runs = append(r.runs, one)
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
		e.Received, r.received = r.received, nil
		e.Sent, r.keys = r.keys, nil
		e.Handled, r.messages = r.messages, nil
		e.Ran, r.runs = r.runs, nil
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
	rest, found := bytes.CutPrefix(line, []byte(eventMark))
	if !found {
		return event{}, false
	}
	return e, json.Unmarshal(rest, &e) == nil
}
