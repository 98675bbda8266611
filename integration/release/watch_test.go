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

// view contains the lists that a subscriber has received, oldest first.
type view struct {
	name  string
	lists []list
}

// list is one received list.
type list struct {
	at    time.Time
	ports []int
}

// ports returns the list that was valid at a time.
func (v view) ports(at time.Time) (ports []int) {
	for _, l := range v.lists {
		if !l.at.After(at) {
			ports = l.ports
		}
	}
	return ports
}

// watchers returns the lists that the plain nacos-sdk-go subscriber and the Java subscriber have
// received so far.
func (s *testCluster) watchers() []view {
	java := view{name: "Java"}
	for _, p := range s.java.Pushes(registered, group) {
		l := list{at: p.At()}
		for _, i := range p.Instances {
			l.ports = append(l.ports, i.Port)
		}
		java.lists = append(java.lists, l)
	}
	return []view{s.plain.view(), java}
}

// watcher is a plain subscriber of nacos-sdk-go that stores all received lists.
type watcher struct {
	mu    sync.Mutex
	lists []list
}

func watchPlainly(t *testing.T, server *nacos.Server) *watcher {
	t.Helper()
	client := namingtest.Open(t, server.Host(), uint64(server.Port()))
	w := &watcher{}
	namingtest.Subscribe(t, client, &vo.SubscribeParam{ServiceName: registered, GroupName: group, SubscribeCallback: w.on})
	return w
}

// on stores a list. nacos-sdk-go reports an empty list as an error.
func (w *watcher) on(instances []model.Instance, _ error) {
	l := list{at: time.Now()}
	for _, i := range instances {
		l.ports = append(l.ports, int(i.Port))
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.lists = append(w.lists, l)
}

func (w *watcher) view() view {
	w.mu.Lock()
	defer w.mu.Unlock()
	return view{name: "nacos-sdk-go", lists: append([]list(nil), w.lists...)}
}
