package registry

import (
	"errors"
	"slices"
	"sync"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
)

// namingWithoutPushes delivers no list to a new subscriber, like nacos-sdk-go for a service to which the process
// is already subscribed.
type namingWithoutPushes struct {
	*fakeNaming
	err      error
	callback func([]model.Instance, error)
}

func (s *namingWithoutPushes) Subscribe(p *vo.SubscribeParam) error {
	if p == nil {
		return s.err
	}
	s.callback = p.SubscribeCallback
	return s.err
}

func ports(list []model.Instance) (out []uint64) {
	for _, i := range list {
		out = append(out, i.Port)
	}
	return out
}

func TestNewSubscriberGetsCurrentList(t *testing.T) {
	inner := &namingWithoutPushes{fakeNaming: newFakeNaming()}
	inner.otherClientInstances[service] = []model.Instance{{Port: 1}, {Port: 2}}
	n := &Naming{INamingClient: inner}
	var mu sync.Mutex
	var got [][]uint64
	param := &vo.SubscribeParam{ServiceName: service, SubscribeCallback: func(list []model.Instance, _ error) {
		mu.Lock()
		defer mu.Unlock()
		got = append(got, ports(list))
	}}
	if err := n.Subscribe(param); err != nil {
		t.Fatal(err)
	}
	inner.callback([]model.Instance{{Port: 3}}, nil)
	if want := [][]uint64{{1, 2}, {3}}; !slices.EqualFunc(got, want, slices.Equal) {
		t.Errorf("the subscriber was told %v, want %v", got, want)
	}
}

// TestPushDuringInitialReadIsDeliveredLast checks that a push is delivered last if it arrives while
// the current list is read.
func TestPushDuringInitialReadIsDeliveredLast(t *testing.T) {
	inner := &namingThatPushesDuringRead{fakeNaming: newFakeNaming()}
	inner.otherClientInstances[service] = []model.Instance{{Port: 1}}
	n := &Naming{INamingClient: inner}
	var last []uint64
	param := &vo.SubscribeParam{ServiceName: service, SubscribeCallback: func(list []model.Instance, _ error) { last = ports(list) }}
	if err := n.Subscribe(param); err != nil {
		t.Fatal(err)
	}
	inner.wg.Wait()
	if want := []uint64{1, 2}; !slices.Equal(last, want) {
		t.Errorf("the subscriber was told %v last, want %v", last, want)
	}
}

// namingThatPushesDuringRead sends a push after it has read a list and before it returns it.
type namingThatPushesDuringRead struct {
	namingWithoutPushes
	wg sync.WaitGroup
}

func (r *namingThatPushesDuringRead) SelectAllInstances(p vo.SelectAllInstancesParam) ([]model.Instance, error) {
	list, err := r.namingWithoutPushes.SelectAllInstances(p)
	started := make(chan struct{})
	r.wg.Go(func() {
		close(started)
		r.callback([]model.Instance{{Port: 1}, {Port: 2}}, nil)
	})
	<-started
	return list, err
}

// TestEachSubscriberGetsItsOwnCopyOfTheList checks that each subscriber has its own copy of the metadata. dubbo-go
// modifies them in several goroutines.
func TestEachSubscriberGetsItsOwnCopyOfTheList(t *testing.T) {
	inner := &namingWithoutPushes{fakeNaming: newFakeNaming()}
	cached := []model.Instance{{Port: 1, Metadata: map[string]string{"id": "1"}}}
	inner.otherClientInstances[service] = cached
	n := &Naming{INamingClient: inner}
	take := func(from string, list []model.Instance) {
		if len(list) != 1 || list[0].Metadata["id"] != "1" {
			t.Errorf("%s: got %v, want the instance with its id", from, list)
		}
		for _, i := range list {
			delete(i.Metadata, "id")
		}
	}
	for _, name := range []string{"first", "second"} {
		list, err := n.SelectAllInstances(vo.SelectAllInstancesParam{ServiceName: service})
		if err != nil {
			t.Fatal(err)
		}
		take(name+" look", list)
		param := &vo.SubscribeParam{ServiceName: service, SubscribeCallback: func(list []model.Instance, _ error) {
			take(name+" subscriber", list)
		}}
		if err := n.Subscribe(param); err != nil {
			t.Fatal(err)
		}
		inner.callback(cached, nil)
	}
	if cached[0].Metadata["id"] != "1" {
		t.Error("the client's own list was written to")
	}
}

func TestSubscribeFails(t *testing.T) {
	inner := &namingWithoutPushes{fakeNaming: newFakeNaming(), err: errors.New("no connection")}
	inner.otherClientInstances[service] = []model.Instance{{Port: 1}}
	n := &Naming{INamingClient: inner}
	reported := 0
	param := &vo.SubscribeParam{ServiceName: service, SubscribeCallback: func([]model.Instance, error) { reported++ }}
	if err := n.Subscribe(param); !errors.Is(err, inner.err) || reported != 0 {
		t.Errorf("Subscribe = %v, told %d times; want %v and nothing", err, reported, inner.err)
	}
	if err := n.Subscribe(nil); !errors.Is(err, inner.err) {
		t.Errorf("Subscribe(nil) = %v, want what the client says", err)
	}
}
