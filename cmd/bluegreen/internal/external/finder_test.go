package external

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/registry/guard"
)

// fakeRegistry has the metadata of at most one instance in each record.
type fakeRegistry struct {
	guard.Registry

	records map[string]map[string]string
	err     error
	reads   atomic.Int64
}

func (f *fakeRegistry) List(_ context.Context, _, record string) ([]guard.Instance, error) {
	if f.reads.Add(1); f.err != nil || f.records[record] == nil {
		return nil, f.err
	}
	return []guard.Instance{{Metadata: f.records[record]}}, nil
}

func (f *fakeRegistry) newFinder() *Finder {
	return &Finder{Registry: f, ListNames: func() ([]string, error) { return slices.Sorted(maps.Keys(f.records)), nil }}
}

func wantRecords(t *testing.T, f *Finder, service, want string) {
	t.Helper()
	if err := f.Search(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(f.Records(service), " "); got != want {
		t.Errorf("%s: got the records %q, want %q", service, got, want)
	}
}

func TestFinderRecognizesExternalServices(t *testing.T) {
	f := (&fakeRegistry{records: map[string]map[string]string{
		"order-app":          {"bg.service": "order", "bg.color": "blue"},
		"providers:Order::":  {"bg.service": "order", "bg.color": "blue", "application": "order-app"},
		"consumers:Stock::":  {"bg.service": "order", "bg.color": "blue"},
		"providers:Search::": {"application": "search"},
		"stock":              {"bg.service": "stock", "bg.color": "blue", "bg.proto": "1"},
		"pay":                {"bg.service": "pay", "bg.color": "blue", "bg.proto": "1", "bg.guard": "1/true"},
	}}).newFinder()
	wantRecords(t, f, "order", "order order-app providers:Order::")
	wantRecords(t, f, "search", "providers:Search:: search")
	for service, want := range map[string]bool{"order": true, "pay": true, "search": false, "stock": false, "unknown": false} {
		if got := f.NeedsGuard(service); got != want {
			t.Errorf("%s needs a guard: got %t, want %t", service, got, want)
		}
	}
}

func TestFinderFollowsALargeRegistryWithFewReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		order := map[string]string{"bg.service": "order"}
		registry := &fakeRegistry{records: map[string]map[string]string{}}
		for n := range 5 * rereadsPerSearch {
			registry.records[fmt.Sprint("other", n)] = map[string]string{}
		}
		f := registry.newFinder()
		wantRecords(t, f, "order", "order")

		registry.records["new"], registry.records["late"] = order, nil
		registry.err = errors.New("down")
		if err := f.Search(t.Context()); err == nil {
			t.Error("got no error while the registry is down")
		}
		registry.err = nil
		wantRecords(t, f, "order", "new order")
		registry.records["late"] = order
		wantRecords(t, f, "order", "late new order")

		registry.records["other9"] = order
		registry.reads.Store(0)
		for range 6 {
			time.Sleep(time.Second)
			_ = f.Search(t.Context())
		}
		if got := registry.reads.Load(); got != 6*rereadsPerSearch {
			t.Errorf("got %d reads in 6 searches, want %d", got, 6*rereadsPerSearch)
		}
		delete(registry.records, "new")
		wantRecords(t, f, "order", "late new order other9")
		time.Sleep(recordMemory + time.Second)
		wantRecords(t, f, "order", "late order other9")
	})
}
