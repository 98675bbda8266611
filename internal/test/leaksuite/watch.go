package leaksuite

import (
	"net"
	"strconv"
	"sync"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/test/namingtest"
)

// watcher is a plain subscriber of nacos-sdk-go. The callers receive the same updates at about the
// same time.
type watcher struct {
	mu      sync.Mutex
	weights map[string]map[int]int // weight by service and port
}

func watch(t *testing.T, addr string, services ...string) *watcher {
	t.Helper()
	host, text, err := net.SplitHostPort(addr)
	if err != nil {
		t.Fatal(err)
	}
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		t.Fatal(err)
	}
	c := namingtest.Open(t, host, port)
	w := &watcher{weights: map[string]map[int]int{}}
	for _, s := range services {
		namingtest.Subscribe(t, c, &vo.SubscribeParam{ServiceName: s, SubscribeCallback: func(list []model.Instance, _ error) { w.storeWeights(s, list) }})
	}
	return w
}

func (w *watcher) storeWeights(service string, list []model.Instance) {
	byPort := map[int]int{}
	for _, i := range list {
		if i.Enable {
			byPort[int(i.Port)] = int(i.Weight)
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.weights[service] = byPort
}

// weight returns the last weight that was received for a port, or 0 if there was none.
func (w *watcher) weight(service string, port int) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.weights[service][port]
}
