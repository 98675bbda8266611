package panel

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/render"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// newSubscription returns a subscription with messages that wait for each colour.
func newSubscription(service string, s state.SubscriptionState, blue, green int64) state.Subscription {
	return state.Subscription{Service: service, State: s, Blue: state.ConsumerGroup{Backlog: blue}, Green: state.ConsumerGroup{Backlog: green}}
}

// Pages and the poller do not wait for a broker that does not respond.
func TestPagesDoNotWaitForSlowBroker(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		asked, answer := make(chan struct{}), make(chan error)
		once := sync.OnceFunc(func() { close(asked) })
		e := newTestPanel(t, WithMessages(func(ctx context.Context) ([]state.Subscription, error) {
			once()
			select {
			case err := <-answer:
				return []state.Subscription{newSubscription("order", state.SubscriptionColoured, 1, 2)}, err
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		}))
		b := e.browser()
		b.get("/channels/checkout")
		<-asked
		e.awaitPoll()
		answer <- errors.New("broker-a is down")
		b.awaitText("/messages", "broker-a is down", "subscription-order")
	})
}

// The page shows the source of the values. It does not wait for a slow source.
func TestComparisonShowsItsDataSource(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		answer := make(chan struct{})
		e := newTestPanel(t, WithLoads(func(ctx context.Context) (map[string]sdk.PerColor[state.ServiceLoad], error) {
			select {
			case <-answer:
				return map[string]sdk.PerColor[state.ServiceLoad]{"order": sdk.Both(state.ServiceLoad{Requests: 1234})}, errors.New("no histogram")
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		}))
		e.beginRelease(nil)
		if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
			t.Fatal(err)
		}
		const round = state.IdlePollInterval + time.Second // the poller has then read again
		shows := func(service string, texts ...string) {
			t.Helper()
			page := ""
			for _, f := range e.panel.livePages.RenderFragments(render.PageKey{Page: render.PageRelease, Channel: "checkout", Service: service, Lang: "en"}, e.panel.poller.LatestSnapshot()) {
				page += string(f.HTML)
			}
			for _, want := range texts {
				if !strings.Contains(page, want) {
					t.Errorf("the page of %q lacks %q\n%s", service, want, page)
				}
			}
		}
		time.Sleep(round)
		shows("", "Source: agent reports.")
		close(answer)
		time.Sleep(round)
		shows("", "Prometheus for requests a second (1 of 2 services), as of", "</span>1234</span>", "no histogram")
		shows("order", "Prometheus for requests a second, as of", "<b>1234</b>")
		shows("payment", "Source: agent reports.")
	})
}
