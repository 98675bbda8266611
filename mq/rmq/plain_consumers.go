package rmq

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/mq/internal/clientid"
)

// PlainConsumers returns the client IDs of all consumers without this SDK, sorted, by consumer
// group. It sends one request for each group and broker. If brokers fail, it returns the consumers
// of the others together with the error.
func (a *Admin) PlainConsumers(ctx context.Context) (map[string][]string, error) {
	brokers, err := a.listBrokers(ctx)
	if err != nil {
		return nil, err
	}
	found, errs := make([]map[string][]string, len(brokers)), make([]error, len(brokers))
	var requests sync.WaitGroup
	for i, b := range brokers {
		requests.Go(func() { found[i], errs[i] = a.consumersWithoutSDK(ctx, b) })
	}
	requests.Wait()
	all := map[string][]string{}
	for _, groups := range found {
		for group, ids := range groups {
			all[group] = slices.Compact(slices.Sorted(slices.Values(append(all[group], ids...))))
		}
	}
	return all, errors.Join(errs...)
}

func (a *Admin) consumersWithoutSDK(ctx context.Context, b remoting.Broker) (map[string][]string, error) {
	groups, err := a.cluster.GroupNames(ctx, b)
	if err != nil {
		return nil, err
	}
	found, firstErr := map[string][]string{}, error(nil)
	for group := range groups {
		ids, err := a.cluster.MembersOnBroker(ctx, b, group)
		if err != nil && !remoting.IsRefusal(err) {
			return found, err
		}
		firstErr = cmp.Or(firstErr, err) // the user may lack the right for single groups
		for _, id := range ids {
			if _, hasSDK := clientid.Parse(id); !hasSDK {
				found[group] = append(found[group], id)
			}
		}
	}
	return found, firstErr
}
