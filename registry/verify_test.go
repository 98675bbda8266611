package registry

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/test/namingmodel"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// lossyNaming is a naming client whose pushes may be lost. It is also its own link, and the reader of the process.
type lossyNaming struct {
	*namingmodel.Client

	readFrom                      atomic.Pointer[namingmodel.Registry]
	subscribeCount, reads         atomic.Int64
	isDown, losesPush, failsReads atomic.Bool
}

func (f *lossyNaming) Request(serve func() error) error { return serve() }
func (f *lossyNaming) IsUp() bool                       { return !f.isDown.Load() }
func (f *lossyNaming) Close()                           {}

func (f *lossyNaming) PushDelay(string) (time.Duration, bool) {
	if f.losesPush.Load() {
		return 24 * time.Hour, true
	}
	return 0, false
}

func (f *lossyNaming) Subscribe(p *vo.SubscribeParam) error {
	f.subscribeCount.Add(1)
	return f.Client.Subscribe(p)
}

func (f *lossyNaming) Instances(string, string) (list []model.Instance, err error) {
	f.reads.Add(1)
	if f.failsReads.Load() {
		err = errors.New("unavailable")
	}
	return f.readFrom.Load().List(service), err
}

// change changes the registry that the reader sees. The client learns of the change only if push is true.
func (f *lossyNaming) change(push bool, ports ...uint64) {
	var list []model.Instance
	for _, p := range ports {
		list = append(list, model.Instance{Ip: "127.0.0.1", Port: p, Enable: true, Healthy: true, Metadata: map[string]string{"id": "1"}})
	}
	f.losesPush.Store(!push)
	f.readFrom.Load().Put(service, list...)
}

func (f *lossyNaming) counts() (begun, reads int64) { return f.subscribeCount.Load(), f.reads.Load() }

// receivedList contains the last list that a framework received.
type receivedList struct {
	mu    sync.Mutex
	ports []uint64
	param *vo.SubscribeParam
}

func (h *receivedList) last() []uint64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.ports
}

// withTwoSubscribers runs a test with two subscribers of a service with one instance.
func withTwoSubscribers(t *testing.T, test func(f *lossyNaming, n *Naming, a, b *receivedList)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		source, err := sdk.NewMemorySource()
		if err != nil {
			t.Fatal(err)
		}
		client := sdktest.NewClient(t, sdk.Identity{Service: "gateway"}, source)
		f := &lossyNaming{}
		f.Client = new(namingmodel.Registry).NewClient(f)
		f.readFrom.Store(f.Conn.Registry)
		f.change(false, 1)
		n := Decorate(f, client, WithReader(func() (Reader, error) { return f, nil }))
		var hears [2]receivedList
		for i := range hears {
			h := &hears[i]
			h.param = &vo.SubscribeParam{ServiceName: service, SubscribeCallback: func(list []model.Instance, _ error) {
				h.mu.Lock()
				defer h.mu.Unlock()
				h.ports = ports(list)
				for _, i := range list {
					delete(i.Metadata, "id") // as dubbo-go does
				}
			}}
			if err := n.Subscribe(h.param); err != nil {
				t.Fatal(err)
			}
		}
		test(f, n, &hears[0], &hears[1])
		if err := client.Shutdown(context.Background()); err != nil {
			t.Errorf("shutdown: %v", err)
		}
	})
}

// advanceClock lets the given time pass.
func advanceClock(d time.Duration) {
	time.Sleep(d) // in the bubble
	synctest.Wait()
}

func TestLostPushIsRepairedByResubscribing(t *testing.T) {
	withTwoSubscribers(t, func(f *lossyNaming, _ *Naming, a, b *receivedList) {
		f.change(false, 1, 2)
		advanceClock(4 * visibilityDelay)
		for _, h := range []*receivedList{a, b} {
			if got, want := h.last(), []uint64{1, 2}; !slices.Equal(got, want) {
				t.Errorf("told %v, want %v", got, want)
			}
		}
	})
}

func TestSubscriptionsAreCheckedRarely(t *testing.T) {
	withTwoSubscribers(t, func(f *lossyNaming, _ *Naming, a, _ *receivedList) {
		advanceClock(time.Hour)
		begun, reads := f.counts()
		if begun != 2 || reads < 2*(2+6) || reads > 2*(2+12) {
			t.Errorf("%d subscriptions and %d reads in an hour, want the first two, and 8 to 14 reads of each", begun, reads)
		}
		if got := a.last(); !slices.Equal(got, []uint64{1}) {
			t.Errorf("told %v", got)
		}
	})
}

func TestSubscriptionToOneClusterIsComparedWithThatCluster(t *testing.T) {
	withTwoSubscribers(t, func(f *lossyNaming, n *Naming, a, b *receivedList) {
		for _, h := range []*receivedList{a, b} {
			if err := n.Unsubscribe(h.param); err != nil {
				t.Fatal(err)
			}
		}
		east := model.Instance{Ip: "127.0.0.1", Port: 7, Enable: true, Healthy: true, ClusterName: "east"}
		f.Conn.Registry.Put(service, append(f.Conn.Registry.List(service), east)...)
		a.param.Clusters = []string{"east"}
		if err := n.Subscribe(a.param); err != nil {
			t.Fatal(err)
		}
		advanceClock(time.Hour)
		if begun, reads := f.counts(); begun != 3 || reads == 0 {
			t.Errorf("%d subscriptions and %d reads, want no subscription but the three of the test", begun, reads)
		}
		if got := a.last(); !slices.Equal(got, []uint64{7}) {
			t.Errorf("told %v, want the instance of the cluster east", got)
		}
	})
}

func TestPushInFlightIsAwaited(t *testing.T) {
	withTwoSubscribers(t, func(f *lossyNaming, _ *Naming, a, _ *receivedList) {
		advanceClock(2 * visibilityDelay) // the first comparison is over
		advanceClock(4 * secondVerifyDelay)
		f.change(false, 1, 2)
		for range 700 { // until a comparison has found the difference once
			_, before := f.counts()
			advanceClock(time.Second)
			if _, now := f.counts(); now > before {
				break
			}
		}
		f.change(true, 1, 2)
		advanceClock(10 * time.Minute)
		if begun, _ := f.counts(); begun != 2 {
			t.Errorf("%d subscriptions, want the first two", begun)
		}
		if got := a.last(); !slices.Equal(got, []uint64{1, 2}) {
			t.Errorf("told %v", got)
		}
	})
}

// If a registry permanently shows different lists to readers and subscribers, the process does not
// renew its subscriptions all the time.
func TestResubscribingBacksOff(t *testing.T) {
	withTwoSubscribers(t, func(f *lossyNaming, _ *Naming, _, _ *receivedList) {
		f.readFrom.Store(&namingmodel.Registry{})
		f.change(false, 1, 2)
		advanceClock(time.Hour)
		if begun, _ := f.counts(); begun < 10 || begun > 150 {
			t.Errorf("%d subscriptions in an hour", begun)
		}
	})
}

func TestEmptyOrFailedReadDoesNotCauseResubscribe(t *testing.T) {
	tests := []struct {
		name   string
		change func(*lossyNaming)
	}{
		{"an empty registry", func(f *lossyNaming) { f.change(false) }},
		{"an error", func(f *lossyNaming) {
			f.change(false, 2)
			f.failsReads.Store(true)
		}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			withTwoSubscribers(t, func(f *lossyNaming, _ *Naming, a, _ *receivedList) {
				tt.change(f)
				advanceClock(20 * time.Minute)
				if got := a.last(); !slices.Equal(got, []uint64{1}) {
					t.Errorf("told %v, want what it knew", got)
				}
				if begun, _ := f.counts(); begun != 2 {
					t.Errorf("%d subscriptions, want the first two", begun)
				}
			})
		})
	}
}

func TestEndedSubscriptionIsNotVerified(t *testing.T) {
	withTwoSubscribers(t, func(f *lossyNaming, n *Naming, a, b *receivedList) {
		for _, h := range []*receivedList{a, b} {
			if err := n.Unsubscribe(h.param); err != nil {
				t.Fatal(err)
			}
		}
		f.change(false, 1, 2)
		advanceClock(time.Hour)
		if begun, reads := f.counts(); begun != 2 || reads != 0 {
			t.Errorf("%d subscriptions, %d reads after the end", begun, reads)
		}
	})
}

func TestSubscriptionsAreVerifiedAfterAnOutage(t *testing.T) {
	withTwoSubscribers(t, func(f *lossyNaming, _ *Naming, a, _ *receivedList) {
		advanceClock(time.Hour)
		f.change(false, 1, 2)
		f.isDown.Store(true)
		advanceClock(3 * time.Second)
		f.isDown.Store(false)
		advanceClock(5 * visibilityDelay)
		if got := a.last(); !slices.Equal(got, []uint64{1, 2}) {
			t.Errorf("told %v", got)
		}
	})
}

// Compared reports without delay whether the lists of the subscribers are complete.
func TestComparedReportsWhetherListsMatchRegistry(t *testing.T) {
	withTwoSubscribers(t, func(f *lossyNaming, n *Naming, _, _ *receivedList) {
		advanceClock(2*visibilityDelay + 2*secondVerifyDelay) // two comparisons are over, and the third is minutes away
		asked := time.Now()
		check := func(what string, since time.Time, wantSame, wantOpen int) {
			t.Helper()
			same, open := n.Compared(since, func(name string) bool { return name == service })
			if same != wantSame || open != wantOpen {
				t.Errorf("%s: %d the same, %d open; want %d and %d", what, same, open, wantSame, wantOpen)
			}
		}
		check("an hour ago", asked.Add(-time.Hour), 2, 0)
		f.change(false, 1, 2) // without a push
		check("now", asked, 0, 2)
		advanceClock(2 * visibilityDelay) // time for one comparison; a repair needs two
		check("the registry has something else", asked, 0, 2)
		advanceClock(6 * visibilityDelay)
		check("made up for", asked, 2, 0)
		if same, open := n.Compared(asked, func(string) bool { return false }); same+open != 0 {
			t.Errorf("%d and %d of no service", same, open)
		}
	})
}

// dubbo-go deletes the id from the metadata that it receives. This must not count as a lost push.
func TestDigestIgnoresIDMetadata(t *testing.T) {
	list := func(metadata map[string]string) []string {
		return instanceListDigest([]model.Instance{{Ip: "127.0.0.1", Port: 1, Enable: true, Metadata: metadata}})
	}
	whole := map[string]string{"id": "127.0.0.1:1", KeyColor: "blue"}
	if got, want := list(whole), list(map[string]string{KeyColor: "blue"}); !slices.Equal(got, want) || len(whole) != 2 {
		t.Errorf("%v with the id, %v without", got, want)
	}
}
