package mq

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/sdk"
)

type fakeReaderLister struct {
	*fakeDriver
	groupsByTopic map[string][]string
	isForbidden   atomic.Bool
	requests      atomic.Int64
}

func (d *fakeReaderLister) ListReaders(_ context.Context, topic string) ([]string, error) {
	if d.requests.Add(1); d.isForbidden.Load() {
		return nil, errors.New("no permission")
	}
	return d.groupsByTopic[topic], nil
}

// withReaders runs a process of the group stock. reported returns the readers in its report.
func withReaders(t *testing.T, groupsByTopic map[string][]string, test func(t *testing.T, d *fakeReaderLister, reported func() string)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newSubscriberCluster(t, idleChannel("a", "stock"))
		client := w.client(sdk.Blue)
		defer w.shutDown(client)
		d := &fakeReaderLister{fakeDriver: &fakeDriver{broker: &fakeBroker{members: map[string][]sdk.Caller{}}}, groupsByTopic: groupsByTopic}
		r := Run(client, Follow(client), "stock", []string{"orders"}, d)
		test(t, d, func() string {
			s, _ := r.stateSection().(inventory.GroupState)
			return fmt.Sprint(s.DeadLetterReaders)
		})
	})
}

func TestReadersOfDeadLettersAreReported(t *testing.T) {
	withReaders(t, map[string][]string{
		"%DLQ%stock":        {"alarm", "alarm__blue", "alarm__green", "alarm__lane_f", "complete", "half"},
		"%DLQ%stock__blue":  {"complete", "half", "other"},
		"%DLQ%stock__green": {"complete"},
	}, func(t *testing.T, d *fakeReaderLister, reported func() string) {
		const want = "[{alarm [%DLQ%stock__blue %DLQ%stock__green]} {half [%DLQ%stock__green]}]"
		time.Sleep(time.Minute)
		if got := reported(); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		d.isForbidden.Store(true)
		d.requests.Store(0)
		time.Sleep(10 * time.Hour)
		if got, n := reported(), d.requests.Load(); got != want || n > 14 {
			t.Errorf("after %d refusals: got %s, want the last result, and about one request an hour", n, got)
		}
	})
}

func TestGroupWithoutReadersCostsOneRequestInFiveMinutes(t *testing.T) {
	withReaders(t, nil, func(t *testing.T, d *fakeReaderLister, reported func() string) {
		time.Sleep(time.Hour)
		if got, n := reported(), d.requests.Load(); got != "[]" || n < 9 || n > 12 {
			t.Errorf("got %s after %d requests, want no reader after 9 to 12", got, n)
		}
	})
}

// Package inventory cannot import the packages that define these names.
func TestDeadLetterTopicsMatchTheGroups(t *testing.T) {
	var want []string
	for _, c := range allColors {
		want = append(want, remoting.DeadLetterPrefix+GroupOf("stock", c))
	}
	if got := inventory.DeadLetterTopics("stock"); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
