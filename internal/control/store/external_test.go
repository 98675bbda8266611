package store

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/report/instancelist"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestReserveRefusesExternalServiceWithoutReadyGuard(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShop()
		doc, err := w.store.Configure(w.ctx, "checkout", Basics{Services: []string{"order", "cart"}})
		if err != nil {
			t.Fatal(err)
		}
		s := w.store.With(
			WithRegistry(func(context.Context, []string) (map[string][]Instance, error) {
				return map[string][]Instance{"cart": {{Address: "10.0.0.1:80", Color: sdk.Blue, IsExternal: true}}}, nil
			}),
			WithPlainConsumers(func(context.Context) (map[string][]string, error) {
				return map[string][]string{"books": {"10.0.0.1@7"}, "mail": {"10.0.0.9@7"}}, nil
			}))
		_ = mustFail[*transition.RuleError](t, s.Reserve(w.ctx, "checkout"), "service cart", "registry guard --channel checkout")

		page := instancelist.Page{Instances: []instancelist.Instance{{Address: "10.0.0.1:80"}}, ForeignRules: []string{"cart.condition-router"}}
		w.Clients[w.start("cart", sdk.Blue, sdk.Guarded)].AddPart(instancelist.Section, sdk.SectionFunc(func() any { return page }))
		time.Sleep(time.Minute)
		_ = mustFail[*transition.RuleError](t, s.Reserve(w.ctx, "checkout"), "cart.condition-router")
		if ix, err := s.Index(w.ctx); err != nil || len(ix.Owners) > 0 {
			t.Errorf("after the refusals: got %+v, %v, want no claim", ix, err)
		}

		reports, _ := s.ChannelReports(w.ctx, doc.Channel)
		got, err := s.ExternalServices(w.ctx, doc.Channel, reports)
		if err != nil || len(got) != 1 || !slices.Equal(got[0].ConsumerGroups, []string{"books"}) || !got[0].HasAllConsumers {
			t.Errorf("got %+v, %v, want cart with the group books", got, err)
		}
	})
}

func TestOldDubboIsFoundAndDoesNotBlockARollback(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShop()
		doc, err := w.store.Configure(w.ctx, "checkout", Basics{Services: []string{"order", "cart"}})
		if err != nil {
			t.Fatal(err)
		}
		for _, color := range sdk.Colors {
			w.Clients[w.start("cart", color, sdk.Guarded)].AddPart(instancelist.Section, sdk.SectionFunc(func() any { return instancelist.Page{OldDubbo: "2.7.23"} }))
		}
		time.Sleep(time.Minute)
		s := w.store.With(WithRegistry(func(context.Context, []string) (map[string][]Instance, error) {
			return map[string][]Instance{"search": {{DubboVersion: "3.3.2"}, {DubboVersion: "3.1.11"}}, "mail": {{DubboVersion: "3.2.0"}}}, nil
		}))
		ch := doc.Clone()
		ch.Java = &sdk.JavaRouting{Applications: []string{"mail", "search", "unregistered"}}
		reports, _ := s.ChannelReports(w.ctx, ch)
		want := []fleet.OldDubbo{{Application: "cart", Version: "2.7.23", IsGuarded: true}, {Application: "search", Version: "3.1.11"}}
		if got := s.findOldDubbo(w.ctx, ch, reports); !slices.Equal(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
		if err := s.Reserve(w.ctx, "checkout"); err != nil {
			t.Errorf("a rollback cannot reserve the services: %v", err)
		}
	})
}
