package rocketmqconformance

import (
	"encoding/json"
	"slices"
	"testing"
)

// sendLockRequest locks (41) or unlocks (42) queues for a client. It returns the queues for which the client
// got the lock.
func (s *suite) sendLockRequest(t *testing.T, w *rawConn, code int, group, topic, client string, ids ...int) []int {
	t.Helper()
	type queue struct {
		Topic  string `json:"topic"`
		Broker string `json:"brokerName"`
		ID     int    `json:"queueId"`
	}
	queues := []queue{}
	for _, id := range ids {
		queues = append(queues, queue{topic, "broker-a", id})
	}
	body, err := json.Marshal(map[string]any{"consumerGroup": group, "clientId": client, "mqSet": queues})
	if err != nil {
		t.Fatal(err)
	}
	a := w.call(t, code, nil, body)
	checkResponseCode(t, "request to lock or unlock queues", a, 0)
	var got struct {
		OK []queue `json:"lockOKMQSet"`
	}
	if code == 41 {
		if err := json.Unmarshal(a.body, &got); err != nil {
			t.Fatal(err)
		}
	}
	var granted []int
	for _, q := range got.OK {
		granted = append(granted, q.ID)
	}
	slices.Sort(granted)
	return granted
}

func (s *suite) testQueueLocks(t *testing.T) {
	topic, group := s.createTopic(t, "locks", 2), s.createGroup(t, "locks")
	w := dial(t, s.Broker)
	steps := []struct {
		code   int
		client string
		ids    []int
		want   []int
	}{
		{41, "one", []int{0}, []int{0}},
		{41, "one", []int{0}, []int{0}}, // repeated
		{41, "two", []int{0, 1}, []int{1}},
		{42, "two", []int{0}, nil}, // no effect, because the client does not hold the lock
		{41, "two", []int{0}, nil},
		{42, "one", []int{0}, nil}, // any client may unlock if the body contains the holder's ID
		{41, "two", []int{0}, []int{0}},
	}
	for i, step := range steps {
		if got := s.sendLockRequest(t, w, step.code, group, topic, step.client, step.ids...); !slices.Equal(got, step.want) {
			t.Errorf("step %d (%+v): unexpected locked queues %v", i, step, got)
		}
	}
}
