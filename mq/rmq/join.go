package rmq

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/mq"
)

const (
	membershipTimeout      = 30 * time.Second      // for the brokers to list a member
	membershipPollInterval = 10 * time.Millisecond // interval between two requests
)

// Join implements [mq.Driver]. It first checks that the topics and the group exist, because brokers
// do not report this. The base group may be missing if the brokers create groups automatically.
// Join then waits for up to 30 s until the brokers list the member. It needs one broker that
// answers and has the group; the member reads the others as soon as it can.
func (d *Driver) Join(ctx context.Context, group string, judge mq.Judge) (mq.Member, error) {
	m, err := d.join(ctx, group, judge)
	if err != nil {
		return nil, fmt.Errorf("join group %s: %w", group, err)
	}
	return m, nil
}

func (d *Driver) join(ctx context.Context, group string, judge mq.Judge) (*member, error) {
	d.mu.Lock()
	d.hasJoined = true
	subs := slices.Clone(d.subscriptions)
	d.mu.Unlock()
	brokers, err := d.topicBrokers(ctx)
	if err != nil {
		return nil, err
	}
	if brokers, err = d.checkBrokers(ctx, brokers, group, subs); err != nil {
		return nil, err
	}
	if !d.settings.isBroadcasting && !d.cluster.IsBehindProxy() { // a proxy creates no topic; the first retry does
		d.ensureRetryTopic(ctx, brokers, group)
	}
	if group == d.config.Group {
		d.commitPinnedOffsets(ctx, brokers)
	}
	if err := d.storeStartOffsets(ctx, group); err != nil {
		return nil, err
	}
	m := d.startMember(group, subs, brokers, judge)
	if err := d.awaitMembership(ctx, m, brokers); err != nil {
		ended, cancel := context.WithCancel(ctx)
		cancel()
		_ = m.Leave(ended)
		return nil, err
	}
	if group == d.config.Group {
		d.startOffsets.Forget()
		d.hasConsumed.Store(true)
		d.removePausedOffsets()
	}
	close(m.joinDone)
	return m, nil
}

// checkBrokers returns the brokers that work. It returns an error if none does, or if one of them
// refuses a selector. A broker that lacks the group must not stop the messages of the others.
func (d *Driver) checkBrokers(ctx context.Context, brokers []remoting.Broker, group string, subs []subscription) (working []remoting.Broker, err error) {
	errs, isPermanent := make([]error, len(brokers)), make([]bool, len(brokers))
	var all sync.WaitGroup
	for i, b := range brokers {
		all.Go(func() {
			if errs[i] = d.checkGroup(ctx, b, d.routes.topicOn(b, subs), group); errs[i] != nil {
				return
			}
			errs[i] = d.checkSelectors(ctx, b, group, subs)
			isPermanent[i] = remoting.IsRefusal(errs[i])
		})
	}
	all.Wait()
	for i, err := range errs {
		if isPermanent[i] {
			return nil, err
		} else if err == nil {
			working = append(working, brokers[i])
		}
	}
	if err := errors.Join(errs...); len(working) == 0 {
		return nil, err
	} else if err != nil {
		d.log.Warn("bluegreen: a broker is unavailable or lacks the group; its messages are delayed", "group", group, "error", err)
	}
	return working, nil
}

// checkGroup returns an error if a broker does not answer, or does not have the group and will not create it. The broker
// may create the base group, as it would for the first heartbeat. Other groups need the settings of the base group.
func (d *Driver) checkGroup(ctx context.Context, b remoting.Broker, topic, group string) (err error) {
	if d.cluster.IsBehindProxy() { // the pulls report a missing group
		return nil
	}
	if group == d.config.Group {
		if err = d.cluster.UseGroup(ctx, b, topic, group); errors.Is(err, remoting.ErrNoGroup) {
			return fmt.Errorf("%w: %s on broker %s; create the group on that broker (mqadmin updateSubGroup)", mq.ErrNoGroup, group, b.Name)
		}
	} else if missing, failed := d.cluster.MissingGroups(ctx, b, topic, group); len(missing) > 0 {
		return fmt.Errorf("%w: %s on broker %s; create the group with bluegreen mq prepare or Admin.Prepare", mq.ErrNoGroup, group, b.Name)
	} else {
		err = failed
	}
	if _, hasAnswered := errors.AsType[*remoting.AnswerError](err); hasAnswered { // such as a slave that serves no pulls
		d.log.Warn("bluegreen: a RocketMQ broker refuses the check of a consumer group; joining without this check", "group", group, "error", err)
		return nil
	}
	return err
}

// checkSelectors returns an error if a broker refuses one of the SQL selectors. It would answer
// pulls with an invalid one as if they had none.
func (d *Driver) checkSelectors(ctx context.Context, b remoting.Broker, group string, subs []subscription) error {
	for _, s := range subs {
		if s.selector.Type != consumer.SQL92 {
			continue
		}
		if err := d.cluster.CheckSQL(ctx, []remoting.Broker{b}, group, s.topic, s.selector.Expression); err != nil {
			return fmt.Errorf("%w; check that the selector is valid and that the broker has enablePropertyFilter=true", err)
		}
	}
	return nil
}

// ensureRetryTopic creates the group's retry topic, and adds queues to one that has too few. On RocketMQ 4 it leaves
// the topic to the first heartbeat, as the client does: each join would otherwise read the list of all groups.
func (d *Driver) ensureRetryTopic(ctx context.Context, brokers []remoting.Broker, group string) {
	if err := remoting.CheckGroupName(group); err != nil {
		d.log.Error("bluegreen: the name of a consumer group is too long for a retry topic; this process retries failed messages itself", "group", group, "error", err)
		return
	}
	brokers = slices.DeleteFunc(slices.Clone(brokers), func(b remoting.Broker) bool { return !d.cluster.ServesOneGroup(ctx, b, group) })
	err := d.cluster.EnsureRetryTopic(ctx, brokers, group)
	switch {
	case errors.Is(err, remoting.ErrTooFewRetryQueues):
		d.log.Error("bluegreen: messages whose handler fails may be lost", "group", group, "error", err)
	case err != nil:
		d.log.Warn("bluegreen: cannot check or create a retry topic; retries are lost if it has fewer queues than the group's retryQueueNums",
			"group", group, "topic", remoting.RetryTopic(group), "error", err)
	}
}

// awaitMembership blocks until a broker lists the member and no broker answers that it does not.
func (d *Driver) awaitMembership(ctx context.Context, m *member, brokers []remoting.Broker) error {
	ctx, cancel := context.WithTimeout(ctx, membershipTimeout)
	defer cancel()
	for {
		var failed, missing error
		isListed := false
		for _, b := range brokers {
			switch ids, err := d.cluster.MembersOnBroker(ctx, b, m.group); {
			case err != nil:
				failed = err
			case slices.Contains(ids, m.id):
				isListed = true
			default:
				missing = fmt.Errorf("broker %s does not list this process as a member of the group", b.Name)
			}
		}
		if isListed && missing == nil && ctx.Err() == nil {
			return nil
		}
		if !pause.For(ctx, membershipPollInterval) {
			return errors.Join(cmp.Or(missing, failed), ctx.Err())
		}
	}
}
