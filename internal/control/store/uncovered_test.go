package store

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/cutwork"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestCertificateListsUncoveredWork(t *testing.T) {
	brokers := func(err error, ids ...string) Option {
		return WithPlainConsumers(func(context.Context) (map[string][]string, error) { return map[string][]string{"books": ids}, err })
	}
	for _, tt := range []struct {
		name      string
		isGuarded bool
		options   []Option
		want      []string // a part of each line
		wantWork  string   // the beginning of the remaining work
	}{
		{"no brokers", false, nil, []string{"no broker is configured"}, ""},
		{"on other hosts", false, []Option{brokers(nil, "h-order-green-2@1", "h-gateway-neutral-5@1", "@1")}, nil, ""},
		{"on a host of the colour", false, []Option{brokers(nil, "h-order-blue-1@77")}, []string{"consumer h-order-blue-1@77 of group books"}, "still consumes"},
		{"a broker is down", false, []Option{brokers(errors.New("refused"), "h-order-blue-1@77")}, []string{"@77", "could not be queried: refused"}, "still consumes"},
		{"in an external instance", true, []Option{brokers(nil, "10.0.0.1@9", "10.0.0.2@9")}, []string{"external instances of order", "consumer 10.0.0.1@9"}, "still consumes"},
		{"external instance without a consumer", true, []Option{brokers(nil)}, []string{"external instances of order"}, "may still run"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				if tt.isGuarded {
					w.start("order", sdk.Blue, sdk.Guarded)
				}
				w.startRelease()
				registry := WithRegistry(func(context.Context, []string) (map[string][]Instance, error) {
					all := []Instance{{Address: "10.0.0.2:20880", Color: sdk.Green}}
					if w.doc().Stage.Blue != sdk.Out {
						all = append(all, Instance{Address: "10.0.0.1:20880", Color: sdk.Blue})
					}
					return map[string][]Instance{"order": all}, nil
				})
				if _, err := w.store.With(append(tt.options, registry)...).Close(w.ctx, "checkout", sdk.Blue); err != nil {
					t.Fatal(err)
				}
				c, err := w.store.Certificate(w.ctx, "checkout", sdk.Blue)
				if err != nil || len(c.Uncovered) != len(tt.want) {
					t.Fatalf("got %+v, %v, want %q as not covered", c, err, tt.want)
				}
				if got := c.RemainingWork(); !strings.HasPrefix(got, tt.wantWork) || tt.wantWork == "" && got != "" {
					t.Errorf("got the remaining work %q, want %q", got, tt.wantWork)
				}
				for i, want := range tt.want {
					if !strings.Contains(c.Uncovered[i].String(), want) {
						t.Errorf("got %q, want %q in it", c.Uncovered[i], want)
					}
				}
			})
		})
	}
}

func TestCertificateNamesLibrariesWithoutAWorker(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		for _, client := range w.Clients {
			client.AddPart(inventory.LibrariesSection, sdk.SectionFunc(func() any { return inventory.Libraries{Queues: []string{"asynq"}} }))
		}
		c, err := w.store.Close(w.ctx, "checkout", sdk.Blue)
		if want := "any work that order starts with asynq, because it reports no worker"; err != nil || !c.Drained || !strings.Contains(fmt.Sprint(c.Uncovered), want) {
			t.Errorf("got %+v, %v, want a valid certificate with %q", c, err, want)
		}
	})
}

func TestDrainNamesCutWorkOfItsColour(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.start("order", sdk.Blue, "v1")
		w.startRelease()
		for _, client := range w.Clients {
			cut := cutwork.Cut{Worker: "worker:mail", Items: 3, After: 8 * time.Second}
			client.AddPart(cutwork.Section, sdk.SectionFunc(func() any { return cut }))
		}
		if _, err := w.store.Close(w.ctx, "checkout", sdk.Blue); err != nil {
			t.Fatal(err)
		}
		want := "order worker:mail on blue has cancelled running items 8s after it had to stop (items: 6)"
		if !w.hasEvent(want, "ShutdownTimeout") {
			t.Errorf("got the events\n%s\nwant %q with its remedy", w.eventLog(), want)
		}
	})
}
