package sources

import (
	"context"
	"errors"
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/preview"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Subscriptions returns a function for [panel.WithMessages]. The function returns the subscriptions of all
// channels, each one once. If some channels cannot be read, it returns the subscriptions of the
// others together with an error.
func Subscriptions(rules handover.Estate, brokers handover.Broker) func(context.Context) ([]state.Subscription, error) {
	return func(ctx context.Context) ([]state.Subscription, error) {
		once := newCachedStore(ctx, rules)
		r, err := once.Rules(ctx)
		if err != nil {
			return nil, err
		}
		return listSubscriptions(ctx, r, handover.New(once, brokers))
	}
}

// cachedStore reads the common data of a store only once for all channels.
type cachedStore struct {
	handover.Estate

	rules   func() (*sdk.Rules, error)
	agents  func() ([]sdk.Report, error)
	history func() (string, error)
}

func newCachedStore(ctx context.Context, e handover.Estate) *cachedStore {
	return &cachedStore{
		Estate:  e,
		rules:   sync.OnceValues(func() (*sdk.Rules, error) { return e.Rules(ctx) }),
		agents:  sync.OnceValues(func() ([]sdk.Report, error) { return e.Agents(ctx) }),
		history: sync.OnceValues(func() (string, error) { return e.Load(ctx, catalog.Migrations) }),
	}
}

// Rules implements [handover.Estate].
func (r *cachedStore) Rules(context.Context) (*sdk.Rules, error) { return r.rules() }

// Agents implements [handover.Estate].
func (r *cachedStore) Agents(context.Context) ([]sdk.Report, error) { return r.agents() }

// Load implements [handover.Estate].
func (r *cachedStore) Load(ctx context.Context, dataID string) (string, error) {
	if dataID == catalog.Migrations {
		return r.history()
	}
	return r.Estate.Load(ctx, dataID)
}

// listSubscriptions returns the subscriptions of all channels that could be read, and the errors of the others.
func listSubscriptions(ctx context.Context, r *sdk.Rules, h *handover.Handover) ([]state.Subscription, error) {
	var all []state.Subscription
	var errs []error
	seen := map[mq.Subscription]bool{}
	for _, ch := range r.Channels() {
		found, err := h.Status(ctx, handover.Target{Channel: ch.Name})
		if err != nil {
			errs = append(errs, message.AboutChannel.NewError(ch.Name, err))
		}
		for i := range found {
			if s := &found[i]; !seen[s.Subscription()] {
				seen[s.Subscription()] = true
				all = append(all, viewOfSubscription(s))
			}
		}
	}
	return all, errors.Join(errs...)
}

var subscriptionStates = map[handover.State]state.SubscriptionState{
	handover.Single: state.SubscriptionSingle, handover.Prepared: state.SubscriptionPrepared, handover.Colored: state.SubscriptionColoured, handover.Returning: state.SubscriptionClosing,
}

func viewOfSubscription(s *handover.Status) state.Subscription {
	out := state.Subscription{Service: s.Service, Group: s.Group, Topic: s.Topic, Channel: s.Channel, State: subscriptionStates[s.State]}
	for i := range s.Groups {
		switch g := viewOfGroup(&s.Groups[i]); s.Groups[i].Color {
		case sdk.Blue:
			out.Blue = g
		case sdk.Green:
			out.Green = g
		default:
			out.Base = g
		}
	}
	var problems []message.Message
	for _, h := range s.Holds {
		problems = append(problems, h.Message())
	}
	out.Problem = message.Join(problems...)
	return out
}

func viewOfGroup(g *handover.Group) state.ConsumerGroup {
	out := state.ConsumerGroup{Strangers: g.Strangers()}
	if len(g.Missing) == 0 {
		out.Backlog = g.Waiting()
	}
	for _, m := range g.Members {
		switch {
		case m.Stranger:
		case m.Color == sdk.Neutral:
			out.Neutral++
		default:
			out.Members = out.Members.With(m.Color, out.Members.Of(m.Color)+1)
		}
	}
	return out
}

// SubscriptionRisks returns a risk for each topic to which only some processes of a service subscribe.
func SubscriptionRisks(reports []sdk.Report, services []string) (risks []preview.Risk) {
	for _, u := range handover.FindUneven(reports, services) {
		risks = append(risks, preview.UnevenTopicRisk(u.Service, u.Group, u.Topic, u.Without, u.Processes))
	}
	return risks
}
