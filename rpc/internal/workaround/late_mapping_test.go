package workaround

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/metadata/mapping"
	"dubbo.apache.org/dubbo-go/v3/registry"
	gxset "github.com/dubbogo/gost/container/set"
	"github.com/dubbogo/gost/gof/observer"
)

// mappingWithoutPushes names the application order from its third read on.
type mappingWithoutPushes struct {
	mapping.ServiceNameMapping
	reads atomic.Int32
}

func (m *mappingWithoutPushes) Get(*common.URL, mapping.MappingListener) (*gxset.HashSet, error) {
	if m.reads.Add(1) < 3 {
		return nil, errors.New("no mapping")
	}
	return gxset.NewSet("order"), nil
}

type mappingEvents chan observer.Event

func (events mappingEvents) OnEvent(e observer.Event) error {
	events <- e
	return nil
}

func (mappingEvents) Stop() {}

func TestMappingIsReadUntilItHasAnApplication(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		inner, events := &mappingWithoutPushes{}, make(mappingEvents, 10)
		m := retryingMapping{ServiceNameMapping: inner, ctx: t.Context()}
		if _, err := m.Get(common.NewURLWithOptions(), events); err == nil {
			t.Fatal("the first read has succeeded")
		}
		time.Sleep(time.Hour)
		if reads := inner.reads.Load(); reads != 3 || len(events) != 1 {
			t.Fatalf("got %d reads and %d events, want 3 and 1", reads, len(events))
		}
		if got := (<-events).(*registry.ServiceMappingChangeEvent).GetServiceNames(); !got.Contains("order") {
			t.Errorf("got the applications %v, want order", got)
		}
	})
}
