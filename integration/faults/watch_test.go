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

// watcher is a plain subscriber of nacos-sdk-go on the operator's wire. It stores all received
// lists.
type watcher struct {
	mu    sync.Mutex
	lists []list
}

// list is a received list, with its ports by colour.
type list struct {
	at    time.Time
	ports map[string][]uint64
}

func watch(t *testing.T, server *nacos.Server, service string) *watcher {
	t.Helper()
	client := namingtest.Open(t, server.Host(), uint64(server.Port()))
	w := &watcher{}
	namingtest.Subscribe(t, client, &vo.SubscribeParam{ServiceName: service, GroupName: group, SubscribeCallback: w.on})
	return w
}

// on stores a list. nacos-sdk-go reports an empty list as an error.
func (w *watcher) on(instances []model.Instance, _ error) {
	l := list{at: time.Now(), ports: map[string][]uint64{}}
	for _, i := range instances {
		color := i.Metadata["bg.color"]
		l.ports[color] = append(l.ports[color], i.Port)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.lists = append(w.lists, l)
}

// since returns the lists that were received after a time.
func (w *watcher) since(from time.Time) (lists []list) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, l := range w.lists {
		if l.at.After(from) {
			lists = append(lists, l)
		}
	}
	return lists
}
