package release_test

import (
	"sync"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/namingtest"
)

// subscriberHistory contains the lists that a subscriber has received, oldest first.
type subscriberHistory struct {
	name  string
	lists []instanceList
}

// instanceList is one received list.
type instanceList struct {
	receivedAt time.Time
	ports      []int
}

// portsAtTime returns the list that was valid at a time.
func (v subscriberHistory) portsAtTime(at time.Time) (ports []int) {
	for _, l := range v.lists {
		if !l.receivedAt.After(at) {
			ports = l.ports
		}
	}
	return ports
}

// subscriberHistories returns the lists that the plain nacos-sdk-go subscriber and the Java
// subscriber have received so far.
func (s *testCluster) subscriberHistories() []subscriberHistory {
	java := subscriberHistory{name: "Java"}
	for _, p := range s.javaCaller.Pushes(providerRecordName, registryGroup) {
		l := instanceList{receivedAt: p.At()}
		for _, i := range p.Instances {
			l.ports = append(l.ports, i.Port)
		}
		java.lists = append(java.lists, l)
	}
	return []subscriberHistory{s.plainWatcher.history(), java}
}

// instanceWatcher is a plain subscriber of nacos-sdk-go that stores all received lists.
type instanceWatcher struct {
	mu            sync.Mutex
	receivedLists []instanceList
}

func watchWithoutSDK(t *testing.T, server *nacos.Server) *instanceWatcher {
	t.Helper()
	client := namingtest.Open(t, server.Host(), uint64(server.Port()))
	w := &instanceWatcher{}
	namingtest.Subscribe(t, client, &vo.SubscribeParam{ServiceName: providerRecordName, GroupName: registryGroup, SubscribeCallback: w.onInstances})
	return w
}

// onInstances stores a list. nacos-sdk-go reports an empty list as an error.
func (w *instanceWatcher) onInstances(instances []model.Instance, _ error) {
	l := instanceList{receivedAt: time.Now()}
	for _, i := range instances {
		l.ports = append(l.ports, int(i.Port))
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.receivedLists = append(w.receivedLists, l)
}

func (w *instanceWatcher) history() subscriberHistory {
	w.mu.Lock()
	defer w.mu.Unlock()
	return subscriberHistory{name: "nacos-sdk-go", lists: append([]instanceList(nil), w.receivedLists...)}
}
