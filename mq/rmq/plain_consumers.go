package rmq

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/mq/internal/clientid"
)

// maxMemberRequests limits the concurrent requests to one broker. A shared broker has too many groups to ask
// for one after the other during a drain, and it needs its threads for the consumers too.
const maxMemberRequests = 16

// PlainConsumers returns the client IDs of all consumers without this SDK, sorted, by consumer
// group. It asks each broker about each of its groups. If brokers fail, it returns the consumers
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
	list := plainConsumerList{idsByGroup: map[string][]string{}}
	requests, untilFailure := errgroup.WithContext(context.WithoutCancel(ctx)) // requests in flight keep their answers
	requests.SetLimit(maxMemberRequests)
	for group := range groups {
		requests.Go(func() error {
			if untilFailure.Err() != nil {
				return nil
			}
			ids, err := a.cluster.MembersOnBroker(ctx, b, group)
			return list.add(group, ids, err)
		})
	}
	failure := requests.Wait()
	return list.idsByGroup, cmp.Or(failure, list.refusal)
}

// plainConsumerList collects the answers of one broker.
type plainConsumerList struct {
	mu         sync.Mutex
	idsByGroup map[string][]string
	refusal    error // the user may lack the right for single groups
}

// add records the answer for a group. It returns the error if the broker has failed to answer.
func (l *plainConsumerList) add(group string, ids []string, err error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, id := range ids {
		if _, hasSDK := clientid.Parse(id); !hasSDK {
			l.idsByGroup[group] = append(l.idsByGroup[group], id)
		}
	}
	if remoting.IsRefusal(err) {
		l.refusal = cmp.Or(l.refusal, err)
		return nil
	}
	return err
}
