package faults_test

import (
	"sync"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/namingtest"
)

// instanceWatcher is a plain subscriber of nacos-sdk-go on the operator's link. It stores all received
// lists.
type instanceWatcher struct {
	mu            sync.Mutex
	receivedLists []instanceList
}

// instanceList is a received list, with its ports by colour.
type instanceList struct {
	receivedAt   time.Time
	portsByColor map[string][]uint64
}

func watchInstances(t *testing.T, server *nacos.Server, service string) *instanceWatcher {
	t.Helper()
	client := namingtest.Open(t, server.Host(), uint64(server.Port()))
	w := &instanceWatcher{}
	namingtest.Subscribe(t, client, &vo.SubscribeParam{ServiceName: service, GroupName: registryGroup, SubscribeCallback: w.onInstances})
	return w
}

// onInstances stores a list. nacos-sdk-go reports an empty list as an error.
func (w *instanceWatcher) onInstances(instances []model.Instance, _ error) {
	l := instanceList{receivedAt: time.Now(), portsByColor: map[string][]uint64{}}
	for _, i := range instances {
		color := i.Metadata["bg.color"]
		l.portsByColor[color] = append(l.portsByColor[color], i.Port)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.receivedLists = append(w.receivedLists, l)
}

// listsReceivedAfterTime returns the lists that were received after a time.
func (w *instanceWatcher) listsReceivedAfterTime(from time.Time) (lists []instanceList) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, l := range w.receivedLists {
		if l.receivedAt.After(from) {
			lists = append(lists, l)
		}
	}
	return lists
}
