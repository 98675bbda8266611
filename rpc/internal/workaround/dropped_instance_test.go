package workaround

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/metadata/info"
	"dubbo.apache.org/dubbo-go/v3/metadata/report"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
)

// lateMetadata serves the metadata of each revision from a certain time on, and those of other revisions never.
type lateMetadata struct {
	report.MetadataReport
	readableAt map[string]time.Time
	refusal    error // of all reads; may be nil
}

func (lateMetadata) PublishAppMetadata(string, string, *info.MetadataInfo) error { return nil }

func (m lateMetadata) GetAppMetadata(_, revision string) (*info.MetadataInfo, error) {
	if m.refusal != nil {
		return nil, m.refusal
	}
	if at, ok := m.readableAt[revision]; !ok || time.Now().Before(at) {
		return nil, json.Unmarshal(nil, &info.MetadataInfo{})
	}
	return &info.MetadataInfo{}, nil
}

type silentNaming struct{ naming_client.INamingClient }

func (silentNaming) Subscribe(*vo.SubscribeParam) error   { return nil }
func (silentNaming) Unsubscribe(*vo.SubscribeParam) error { return nil }

// applicationCaller treats the lists of the application order as dubbo-go does, and has its cache.
type applicationCaller struct {
	naming     naming_client.INamingClient
	param      vo.SubscribeParam
	storage    string
	readableAt map[string]time.Time // by host; other hosts never answer
	rereadTime time.Duration        // of a read in the background

	mu             sync.Mutex
	cached         map[string]bool
	lists, rereads int
	hosts          []string // of the instances that it has kept
}

func newApplicationCaller(t *testing.T, storage string, readableAfter map[string]time.Duration) *applicationCaller {
	t.Helper()
	c := &applicationCaller{storage: storage, readableAt: map[string]time.Time{}, cached: map[string]bool{}}
	for host, delay := range readableAfter {
		c.readableAt[host] = time.Now().Add(delay)
	}
	c.naming = &repeatingClient{INamingClient: silentNaming{}, cache: c}
	c.param = vo.SubscribeParam{ServiceName: "order", SubscribeCallback: c.onList}
	if err := c.naming.Subscribe(&c.param); err != nil {
		t.Fatal(err)
	}
	return c
}

func (c *applicationCaller) lacks(_, revision string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return !c.cached[revision]
}

func (c *applicationCaller) fill(_ string, i model.Instance) {
	time.Sleep(c.rereadTime)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.rereads++
	c.read(i)
}

func (c *applicationCaller) read(i model.Instance) bool {
	if at, ok := c.readableAt[i.Ip]; ok && !time.Now().Before(at) {
		c.cached[revisionOf(i)] = true
	}
	return c.cached[revisionOf(i)]
}

func (c *applicationCaller) onList(instances []model.Instance, _ error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lists, c.hosts = c.lists+1, nil
	for _, i := range instances {
		if c.read(i) {
			c.hosts = append(c.hosts, i.Ip)
		}
		clear(i.Metadata)
	}
}

// push delivers a list. The name of a host begins with its revision: "a" and "a-2" have the same.
func (c *applicationCaller) push(hosts ...string) {
	var instances []model.Instance
	for _, host := range hosts {
		revision, _, _ := strings.Cut(host, "-")
		instances = append(instances, model.Instance{Ip: host, Metadata: map[string]string{
			constant.ExportedServicesRevisionPropertyName: revision, constant.MetadataStorageTypePropertyName: c.storage,
		}})
	}
	c.param.SubscribeCallback(instances, nil)
}

// countWithin returns how many lists the caller gets in the coming period, and how often it reads in the background.
func (c *applicationCaller) countWithin(period time.Duration) (lists, rereads int) {
	c.mu.Lock()
	c.lists, c.rereads = 0, 0
	c.mu.Unlock()
	time.Sleep(period)
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lists, c.rereads
}

func (c *applicationCaller) wantQuiet(t *testing.T) {
	t.Helper()
	if lists, rereads := c.countWithin(time.Hour); lists+rereads != 0 {
		t.Errorf("got %d lists and %d reads, want none", lists, rereads)
	}
}

func (c *applicationCaller) wantHosts(t *testing.T, want ...string) {
	t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	if !slices.Equal(c.hosts, want) {
		t.Errorf("the caller has the instances %q, want %q", c.hosts, want)
	}
}

func TestListIsRepeatedWhenItsMetadataAreReadable(t *testing.T) {
	for _, storage := range []string{"local", "remote", ""} {
		synctest.Test(t, func(t *testing.T) {
			c := newApplicationCaller(t, storage, map[string]time.Duration{"a": 0, "b": 10 * time.Second, "c": 3 * time.Hour})
			c.push("a", "b")
			c.wantHosts(t, "a")
			time.Sleep(time.Minute)
			c.wantHosts(t, "a", "b")
			c.wantQuiet(t)
			c.push("b", "c")
			time.Sleep(3 * time.Hour)
			c.wantHosts(t, "b", "c")
		})
	}
}

func TestEachInstanceOfARevisionIsAsked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newApplicationCaller(t, "local", map[string]time.Duration{"a-3": 10 * time.Second})
		c.push("a-1", "a-2", "a-3")
		time.Sleep(2 * time.Minute)
		c.wantHosts(t, "a-1", "a-2", "a-3")
	})
}

func TestReadsAreBoundedAndEndWhenTheInstanceLeaves(t *testing.T) {
	for storage, want := range map[string]struct{ least, most int }{"remote": {2880, 5770}, "local": {100, 160}} {
		synctest.Test(t, func(t *testing.T) {
			c := newApplicationCaller(t, storage, map[string]time.Duration{"a": 0, "b": 0})
			c.push("a", "lost-1", "lost-2")
			c.push("a", "lost-1", "lost-2", "lost-3")
			if lists, got := c.countWithin(24 * time.Hour); lists != 0 || got < want.least || got > want.most {
				t.Errorf("%s: got %d lists and %d reads in a day, want no list and %d to %d reads", storage, lists, got, want.least, want.most)
			}
			c.push("b")
			c.wantQuiet(t)
			c.wantHosts(t, "b")
		})
	}
}

func TestInstanceWithoutInterfacesIsNotAsked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newApplicationCaller(t, "local", nil)
		c.push("0", "")
		c.wantQuiet(t)
	})
}

func TestSlowReadDoesNotDelayTheNextList(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newApplicationCaller(t, "local", map[string]time.Duration{"a": 0})
		c.rereadTime = time.Minute
		c.push("lost")
		time.Sleep(time.Second)
		began := time.Now()
		c.push("a")
		if delay := time.Since(began); delay != 0 {
			t.Errorf("the list has waited for %v, want no wait", delay)
		}
		time.Sleep(time.Hour)
		c.wantHosts(t, "a")
	})
}

func TestNoListIsRepeatedAfterUnsubscribe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newApplicationCaller(t, "local", map[string]time.Duration{"a": 10 * time.Second})
		c.rereadTime = time.Minute
		c.push("a", "lost")
		time.Sleep(time.Second)
		if err := c.naming.Unsubscribe(&vo.SubscribeParam{ServiceName: "order"}); err != nil {
			t.Fatal(err)
		}
		if lists, _ := c.countWithin(time.Hour); lists != 0 {
			t.Errorf("got %d lists, want none", lists)
		}
		c.wantQuiet(t)
	})
}

func TestProviderWaitsOnlyWhileItsMetadataAreMissing(t *testing.T) {
	for name, c := range map[string]struct {
		readableAfter, wantWait time.Duration
		refusal                 error
	}{
		"at once":      {},
		"late":         {readableAfter: time.Second, wantWait: 1250 * time.Millisecond},
		"too late":     {readableAfter: time.Hour, wantWait: 3 * time.Second},
		"read refused": {readableAfter: time.Hour, refusal: errors.New("authorization failed")},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				r := readBackReport{lateMetadata{readableAt: map[string]time.Time{"a": began.Add(c.readableAfter)}, refusal: c.refusal}}
				if err := r.PublishAppMetadata("order", "a", &info.MetadataInfo{}); err != nil || time.Since(began) != c.wantWait {
					t.Errorf("got %v after %v, want no error after %v", err, time.Since(began), c.wantWait)
				}
			})
		})
	}
}
