package mqledger_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/mqledger"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// fakeBroker is an in-memory broker. Each group gets every message, and the first member that asks
// receives it.
type fakeBroker struct {
	mu                sync.Mutex
	queuedKeysByGroup map[string][]string
}

func (m *fakeBroker) enqueue(key string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for g := range m.queuedKeysByGroup {
		m.queuedKeysByGroup[g] = append(m.queuedKeysByGroup[g], key)
	}
}

func (m *fakeBroker) dequeue(group string) (string, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	waiting := m.queuedKeysByGroup[group]
	if len(waiting) == 0 {
		return "", false
	}
	m.queuedKeysByGroup[group] = waiting[1:]
	return waiting[0], true
}

// fakeDriver is the membership of one node in a group of the broker.
type fakeDriver struct {
	broker    *fakeBroker
	onHandled func(key string)
}

func (d *fakeDriver) Members(context.Context, string) ([]sdk.Caller, int, error) { return nil, 0, nil }
func (d *fakeDriver) Backlog(context.Context, string) (int64, error)             { return 0, nil }

func (d *fakeDriver) Join(_ context.Context, group string, judge mq.Judge) (mq.Member, error) {
	ctx, cancel := context.WithCancel(context.Background())
	m := &fakeMember{cancel: cancel, done: make(chan struct{})}
	go m.consumeLoop(ctx, d, group, judge)
	return m, nil
}

type fakeMember struct {
	cancel context.CancelFunc
	done   chan struct{}
	stats  mq.MemberStats // read only after done is closed
}

func (m *fakeMember) consumeLoop(ctx context.Context, d *fakeDriver, group string, judge mq.Judge) {
	defer close(m.done)
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		key, ok := d.broker.dequeue(group)
		if !ok {
			continue
		}
		// In this test, the key takes the place of the producer's decision.
		if own, _ := judge(ctx, "topic", mq.Stamp{Text: key}); own {
			m.stats.Owned++
			d.onHandled(key)
		} else {
			m.stats.Skipped++
		}
	}
}

func (m *fakeMember) Leave(context.Context) error {
	m.cancel()
	<-m.done
	return nil
}

func (m *fakeMember) Stats() mq.MemberStats { return m.stats }

// ownerGroupForKey is the rule of these tests: blue owns odd keys.
func ownerGroupForKey(key string) string {
	if strings.ContainsAny(key[len(key)-1:], "13579") {
		return "g__blue"
	}
	return "g"
}

func TestRunCountsDeliveryProblems(t *testing.T) {
	const messages = 500
	tests := []struct {
		name    string
		drop    bool // the broker loses one in ten messages
		all     bool // every group claims every message
		swapped bool // each group claims the messages of the other
		again   bool // the handler is called twice for one in ten messages
		fail    bool // one in ten sends fails
		want    mqledger.Counts
		wantErr string
	}{
		{name: "as it should be", want: mqledger.Counts{Sent: messages, Handled: messages}},
		{name: "lost", drop: true, want: mqledger.Counts{Sent: messages, Handled: 450, Lost: 50}, wantErr: "lost m0000010"},
		{name: "two groups", all: true, want: mqledger.Counts{Sent: messages, Handled: messages, TwoGroups: messages}, wantErr: "two groups m0000001"},
		{name: "wrong group", swapped: true, want: mqledger.Counts{Sent: messages, Handled: messages, WrongGroup: messages}, wantErr: "wrong group m0000001"},
		{name: "duplicates", again: true, want: mqledger.Counts{Sent: messages, Handled: messages, Duplicates: 50}},
		{name: "doubtful", fail: true, want: mqledger.Counts{Sent: 450, Doubtful: 50, Handled: messages}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				broker := &fakeBroker{queuedKeysByGroup: map[string][]string{"g": nil, "g__blue": nil}}
				tenth := func(key string) bool { return strings.HasSuffix(key, "0") }
				report, err := mqledger.Run(t.Context(), mqledger.Config{
					Nodes: 3, Groups: []string{"g", "g__blue"}, Producers: 4, Messages: messages, Pause: time.Millisecond, Churn: 20 * time.Millisecond,
					Driver: func(_ int, _ string, handled func(string)) (mq.Driver, error) {
						return &fakeDriver{broker: broker, onHandled: func(key string) {
							handled(key)
							if tt.again && tenth(key) {
								handled(key)
							}
						}}, nil
					},
					Judge: func(group string) mq.Judge {
						return func(_ context.Context, _ string, s mq.Stamp) (bool, error) {
							return tt.all || (ownerGroupForKey(s.Text) == group) != tt.swapped, nil
						}
					},
					Send: func(_ context.Context, key string) (string, error) {
						if !tt.drop || !tenth(key) {
							broker.enqueue(key)
						}
						if tt.fail && tenth(key) {
							return "", errors.New("no answer")
						}
						return ownerGroupForKey(key), nil
					},
				})
				if err != nil {
					t.Fatal(err)
				}
				checkReport(t, report, tt.want, tt.wantErr)
			})
		})
	}
}

func checkReport(t *testing.T, r mqledger.Report, want mqledger.Counts, wantErr string) {
	t.Helper()
	if got := r.String(); got != want.String() {
		t.Errorf("counts: %s\nwant:   %s", got, want)
	}
	if err := r.Err(); (err == nil) != (wantErr == "") || err != nil && !strings.Contains(err.Error(), wantErr) {
		t.Errorf("error %v, want %q in it", err, wantErr)
	}
	if r.Joins != r.Leaves || r.Joins <= 6 {
		t.Errorf("%d joins and %d leaves, want as many of both, and more than the 6 members", r.Joins, r.Leaves)
	}
	if got := r.Stats.Owned + r.Stats.Skipped; got != int64(2*(want.Sent+want.Doubtful))-2*int64(want.Lost) {
		t.Errorf("the members have seen %d messages", got)
	}
}

func TestRunReportsSetupErrors(t *testing.T) {
	if _, err := mqledger.Run(t.Context(), mqledger.Config{Nodes: 1, Groups: []string{"g"}, Producers: 1}); err == nil {
		t.Error("Run without messages = nil, want an error")
	}
	broken := errors.New("broken")
	_, err := mqledger.Run(t.Context(), mqledger.Config{
		Nodes: 1, Groups: []string{"g"}, Producers: 1, Messages: 1,
		Driver: func(int, string, func(string)) (mq.Driver, error) { return nil, broken },
	})
	if !errors.Is(err, broken) {
		t.Errorf("Run with a broken driver = %v, want its error", err)
	}
}
