package provision

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
	"github.com/bluegreen-go/bluegreen/internal/wait/iolock"
)

// The delays are random, so that processes that start or fail together do not ask together.
var (
	// checkInterval is how long a broker counts as complete.
	checkInterval = backoff.Policy{First: 10 * time.Minute, Max: 10 * time.Minute, Jitter: true}
	// retryDelays follow a check that has failed, and a refusal to create a group. Both may read the list of all groups.
	retryDelays = backoff.Policy{First: 2 * time.Second, Max: 5 * time.Minute, Jitter: true}
)

// Repairer creates the groups of one consumer on brokers that lack them. It sets no offsets, because the groups may
// already own messages there. Its methods may be called concurrently.
type Repairer struct {
	Cluster   *remoting.Cluster
	BaseGroup string
	Log       *slog.Logger

	mu     iolock.Lock
	checks map[remoting.Broker]*brokerCheck
}

// brokerCheck is what the repairer knows of one broker.
type brokerCheck struct {
	groups     []string // of the last successful check
	missing    []inventory.MissingGroup
	validUntil time.Time // zero: the check must be repeated

	failures retry  // of the check
	refusals retry  // to create a group
	refusal  string // the reason of the last one
}

// retry delays the next attempt of an operation that has failed.
type retry struct {
	count     int
	notBefore time.Time
}

func (r *retry) isDue() bool { return !time.Now().Before(r.notBefore) }

func (r *retry) delay() { *r = retry{r.count + 1, time.Now().Add(retryDelays.Delay(r.count))} }

// Repair implements RepairGroups of [mq.GroupRepairer]. An unavailable broker is not a finding.
func (r *Repairer) Repair(ctx context.Context, topics, groups []string, mustReread bool) (missing []inventory.MissingGroup) {
	r.mu.Lock()
	defer r.mu.Unlock()
	topicByBroker, checks := r.findBrokers(ctx, topics), map[remoting.Broker]*brokerCheck{}
	for _, b := range slices.SortedFunc(maps.Keys(topicByBroker), func(a, b remoting.Broker) int { return cmp.Compare(a.Name, b.Name) }) {
		c := cmp.Or(r.checks[b], &brokerCheck{})
		if mustReread || len(c.missing) > 0 || !slices.Equal(c.groups, groups) {
			c.validUntil = time.Time{}
		}
		if time.Now().After(c.validUntil) && c.failures.isDue() {
			if found, err := r.repairBroker(ctx, c, b, topicByBroker[b], groups); err == nil {
				c.groups, c.missing, c.validUntil, c.failures = groups, found, time.Now().Add(checkInterval.Delay(0)), retry{}
			} else {
				c.failures.delay()
				r.Log.Debug("bluegreen: cannot check the consumer groups of a broker", "group", r.BaseGroup, "broker", b.Name, "error", err)
			}
		}
		checks[b], missing = c, append(missing, c.missing...)
	}
	r.checks = checks
	return slices.DeleteFunc(missing, func(m inventory.MissingGroup) bool {
		return m.Group != r.BaseGroup && !slices.Contains(groups, m.Group)
	})
}

// findBrokers returns the brokers of the topics, each with one of its topics.
func (r *Repairer) findBrokers(ctx context.Context, topics []string) map[remoting.Broker]string {
	topicByBroker := map[remoting.Broker]string{}
	for _, topic := range topics {
		route, err := r.Cluster.Route(ctx, topic)
		if err != nil {
			continue // the members log a missing route
		}
		for _, b := range route.Brokers {
			if slices.Contains(route.Queues, remoting.Queue{Topic: topic, Broker: b.Name}) {
				topicByBroker[b] = topic
			}
		}
	}
	return topicByBroker
}

// repairBroker returns the groups that are missing after the repair.
func (r *Repairer) repairBroker(ctx context.Context, c *brokerCheck, b remoting.Broker, topic string, groups []string) (missing []inventory.MissingGroup, err error) {
	err = r.Cluster.UseGroup(ctx, b, topic, r.BaseGroup)
	lacksBase := errors.Is(err, remoting.ErrNoGroup)
	if err != nil && !lacksBase && !remoting.IsForbidden(err) { // the members report a refusal of their own pulls
		return nil, err
	}
	names, err := r.Cluster.MissingGroups(ctx, b, topic, groups...)
	reason := "the SDK does not create the base group"
	if lacksBase {
		names = slices.Insert(names, 0, r.BaseGroup)
	} else if err == nil {
		names, err = r.createGroups(ctx, c, b, topic, names)
		reason = c.refusal
	}
	for _, group := range names {
		missing = append(missing, inventory.MissingGroup{Group: group, Broker: b.Name, Reason: reason})
	}
	return missing, err
}

// createGroups returns the groups that it could not create, and records the reason.
func (r *Repairer) createGroups(ctx context.Context, c *brokerCheck, b remoting.Broker, topic string, groups []string) (missing []string, err error) {
	if !c.refusals.isDue() {
		return groups, nil
	}
	for _, group := range groups {
		err := Groups{r.Cluster}.ensureOnBroker(ctx, b, topic, group, r.BaseGroup)
		refusal, hasAnswered := errors.AsType[*remoting.AnswerError](err)
		switch {
		case err == nil:
			r.Log.Info("bluegreen: created a consumer group that a broker lacked", "group", group, "broker", b.Name)
			_ = r.Cluster.EnsureRetryTopic(ctx, []remoting.Broker{b}, group) // otherwise the first retry creates it
		case hasAnswered:
			missing, c.refusal = append(missing, group), "the broker refuses to create it: "+refusal.Reason().String()
		case errors.Is(err, errProxy):
			missing, c.refusal = append(missing, group), errProxy.Error()
		default:
			return nil, err
		}
	}
	if len(missing) > 0 {
		c.refusals.delay()
	} else {
		c.refusals = retry{}
	}
	return missing, nil
}
