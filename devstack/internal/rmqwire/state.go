package rmqwire

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// savedState is the content of the state file: a line of JSON, followed by the messages of each broker
// in the format of pull answers. Messages that no queue contains any more are omitted.
type savedState struct {
	Version int            `json:"version"`
	Brokers []*brokerState `json:"brokers"`
}

// stateVersion is the version of the format. It increases when older files become unreadable.
const stateVersion = 1

type brokerState struct {
	Name                  string                `json:"name"`
	Addr                  string                `json:"addr"`
	Topics                []topicState          `json:"topics"`
	Groups                map[string]groupState `json:"groups"`
	DeliveredByDelayLevel []int64               `json:"delivered"` // by delay level
	NextTransactionChecks map[int64]time.Time   `json:"halves"`    // by log offset: time of the next check
	CommitLogEnd          int64                 `json:"logEnd"`
	MessageCount          int                   `json:"messages"`

	commitLog []*message
}

type topicState struct {
	Name            string  `json:"name"`
	ReadQueueCount  int     `json:"read"`
	WriteQueueCount int     `json:"write"`
	Perm            int     `json:"perm"`
	FirstOffsets    []int64 `json:"first"` // by queue: offset of the first message
}

type groupState struct {
	Settings *groupSettings           `json:"settings"`
	Offsets  map[string]map[int]int64 `json:"offsets"` // by topic and queue
}

// readState reads the state file. It returns an empty state if the file does not exist.
func readState(path string) (*savedState, error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) || path == "" {
		return &savedState{}, nil
	}
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	s := &savedState{}
	r := bufio.NewReader(f)
	head, err := r.ReadBytes('\n')
	if err == nil {
		err = json.Unmarshal(head, s)
	}
	if err == nil && s.Version != stateVersion {
		err = fmt.Errorf("version %d, want %d", s.Version, stateVersion)
	}
	if err != nil {
		return nil, fmt.Errorf("state in %s: %w", path, err)
	}
	for _, b := range s.Brokers {
		for range b.MessageCount {
			m, err := readMessage(r)
			if err != nil {
				return nil, fmt.Errorf("state in %s: message %d of %s: %w", path, len(b.commitLog), b.Name, err)
			}
			b.commitLog = append(b.commitLog, m)
		}
	}
	return s, nil
}

// findBroker returns the state of a broker, or nil if there is none.
func (s *savedState) findBroker(name string) *brokerState {
	for _, b := range s.Brokers {
		if b.Name == name {
			return b
		}
	}
	return nil
}

// saveState writes the state file. It replaces the old file atomically.
func (s *Server) saveState() error {
	all := savedState{Version: stateVersion}
	for _, b := range s.brokers {
		all.Brokers = append(all.Brokers, b.snapshotState())
	}
	f, err := os.CreateTemp(filepath.Dir(s.opts.StateFile), filepath.Base(s.opts.StateFile)+".*")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(f.Name()) }() // after a success the file no longer exists under this name
	w := bufio.NewWriter(f)
	err = json.NewEncoder(w).Encode(all)
	for _, b := range all.Brokers {
		for _, m := range b.commitLog {
			_, writeErr := w.Write(m.appendEncoded(nil))
			err = errors.Join(err, writeErr)
		}
	}
	if err = errors.Join(err, w.Flush(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), s.opts.StateFile)
}

// snapshotState returns the data of the broker for the state file.
func (b *Broker) snapshotState() *brokerState {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.removeDeliveredMessages()
	s := &brokerState{
		Name: b.name, Addr: b.addr, Groups: map[string]groupState{}, DeliveredByDelayLevel: b.deliveredByDelayLevel, NextTransactionChecks: map[int64]time.Time{}, CommitLogEnd: b.commitLogEnd,
	}
	for name, t := range b.topics {
		saved := topicState{Name: name, ReadQueueCount: t.readQueueCount, WriteQueueCount: t.writeQueueCount, Perm: t.perm}
		for _, q := range t.queues {
			saved.FirstOffsets = append(saved.FirstOffsets, q.firstOffset)
		}
		s.Topics = append(s.Topics, saved)
	}
	for name, g := range b.groups {
		offsets := map[string]map[int]int64{}
		for key, offset := range g.offsets {
			if offsets[key.topic] == nil {
				offsets[key.topic] = map[int]int64{}
			}
			offsets[key.topic][key.queue] = offset
		}
		s.Groups[name] = groupState{g.settings, offsets}
	}
	for _, h := range b.halfMessages {
		s.NextTransactionChecks[h.logOffset] = h.nextCheckAt
	}
	for _, m := range b.commitLog {
		if t := b.topics[m.topic]; t != nil && t.queues[m.queue].contains(m) {
			s.commitLog = append(s.commitLog, m)
		}
	}
	s.MessageCount = len(s.commitLog)
	return s
}

// removeDeliveredMessages removes delayed messages that have been delivered, and half messages whose transactions have
// ended.
func (b *Broker) removeDeliveredMessages() {
	for level, n := range b.deliveredByDelayLevel {
		b.topics[scheduleTopic].getOrCreateQueue(level).trim(n)
	}
	b.topics[halfMessageTopic].queues[0].trim(b.firstOpenTransactionOffset())
}

// restore loads the saved state into a new broker that has not handled any request yet.
func (b *Broker) restore(s *brokerState) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, saved := range s.Topics {
		t := b.setTopic(saved.Name, max(len(saved.FirstOffsets), saved.ReadQueueCount, saved.WriteQueueCount), saved.Perm)
		t.readQueueCount, t.writeQueueCount = saved.ReadQueueCount, saved.WriteQueueCount
		for i, first := range saved.FirstOffsets {
			t.queues[i].firstOffset = first
		}
	}
	for name, saved := range s.Groups {
		g := b.groupData(name)
		g.settings = saved.Settings
		for topic, queues := range saved.Offsets {
			for id, offset := range queues {
				g.offsets[queueKey{topic, id}] = offset
			}
		}
	}
	b.commitLog, b.commitLogEnd = s.commitLog, s.CommitLogEnd
	for _, m := range s.commitLog {
		t := b.topics[m.topic]
		if t == nil || m.queue < 0 || m.queue >= len(t.queues) || m.queueOffset != t.queues[m.queue].endOffset() {
			return fmt.Errorf("message %s does not fit into queue %d of topic %q", m.id(), m.queue, m.topic)
		}
		t.queues[m.queue].messages = append(t.queues[m.queue].messages, m)
		if due, open := s.NextTransactionChecks[m.logOffset]; open {
			b.halfMessages = append(b.halfMessages, halfMessage{m, due})
		}
	}
	b.deliveredByDelayLevel = make([]int64, max(len(b.deliveredByDelayLevel), len(s.DeliveredByDelayLevel)))
	copy(b.deliveredByDelayLevel, s.DeliveredByDelayLevel)
	b.runScheduledWork()
	b.scheduleWork()
	return nil
}
