package rmqwire

import (
	"encoding/json"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// lockLifetime is the time after which a queue lock expires unless it is renewed.
const lockLifetime = time.Minute

type lockKey struct {
	group string
	queue queueKey
}

type queueLock struct {
	clientID  string
	renewedAt time.Time // on the server's clock
}

// lockedQueue identifies a queue in requests and answers.
type lockedQueue struct {
	Topic  string `json:"topic"`
	Broker string `json:"brokerName"`
	Queue  int    `json:"queueId"`
}

type lockRequest struct {
	Group    string        `json:"consumerGroup"`
	ClientID string        `json:"clientId"`
	Queues   []lockedQueue `json:"mqSet"`
}

// lockQueues locks the queues that no other client holds, and returns them. The client ID comes
// from the body, regardless of the connection.
func (b *Broker) lockQueues(_ peer, c *remoting.Command) *remoting.Command {
	var req lockRequest
	if err := json.Unmarshal(c.Body, &req); err != nil {
		return errorAnswer(remoting.CodeSystemError, "lock: %v", err)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	now := b.clock.now()
	granted := []lockedQueue{}
	for _, q := range req.Queues {
		key := lockKey{req.Group, queueKey{q.Topic, q.Queue}}
		held, locked := b.locks[key]
		if locked && held.clientID != req.ClientID && now.Sub(held.renewedAt) <= lockLifetime {
			continue
		}
		b.locks[key] = queueLock{req.ClientID, now}
		granted = append(granted, q)
	}
	return jsonAnswer(map[string]any{"lockOKMQSet": granted})
}

// hasLocks reports whether a member of the group holds a queue lock.
func (b *Broker) hasLocks(group string) bool {
	now := b.clock.now()
	for key, lock := range b.locks {
		if key.group == group && now.Sub(lock.renewedAt) <= lockLifetime {
			return true
		}
	}
	return false
}

func (b *Broker) unlockQueues(_ peer, c *remoting.Command) *remoting.Command {
	var req lockRequest
	if err := json.Unmarshal(c.Body, &req); err != nil {
		return errorAnswer(remoting.CodeSystemError, "unlock: %v", err)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, q := range req.Queues {
		key := lockKey{req.Group, queueKey{q.Topic, q.Queue}}
		if b.locks[key].clientID == req.ClientID {
			delete(b.locks, key)
		}
	}
	return newAnswer(remoting.CodeSuccess)
}

// dropLocks removes all locks. A restarted broker has none, because it keeps them only in memory.
func (b *Broker) dropLocks() {
	b.mu.Lock()
	defer b.mu.Unlock()
	clear(b.locks)
}
