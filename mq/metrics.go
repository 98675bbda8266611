package mq

import (
	"context"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
)

// Attributes of the metrics.
const (
	attrGroup   = attribute.Key("bluegreen.mq.group")   // name of the group on the broker
	attrOutcome = attribute.Key("bluegreen.mq.outcome") // owned, skipped or failed
)

// RegisterMetrics registers observable instruments. They read the runners at each collection and
// add no cost to the handling of messages.
//
//	bluegreen.mq.messages    {message}  group, outcome; owned includes failed
//	bluegreen.mq.active      {message}  group      in a handler now
//	bluegreen.mq.held        {message}  group      waiting for a newer migration history
//	bluegreen.mq.backlog     {message}  group      unconfirmed, including other groups' messages
//	bluegreen.mq.members     {member}   group      members of the group
//	bluegreen.mq.unattended  {group}    group      1: backlog without a member; alert on it
//	bluegreen.mq.unreadable  {group}    group      1: the broker does not return members or backlog
//	bluegreen.mq.epoch       {epoch}    group      of the process's history; base group only
//
// The broker provides the values of backlog and members. Unregister the returned registration before
// you shut down the client.
func RegisterMetrics(meter metric.Meter, runners ...*Runner) (metric.Registration, error) {
	m := &instruments{runners: runners}
	if err := m.create(meter); err != nil {
		return nil, err
	}
	return meter.RegisterCallback(m.observe, m.messages, m.activeMessages, m.messagesAwaitingEpoch, m.backlog, m.members, m.unattendedGroups, m.unreadableGroups, m.epoch)
}

type instruments struct {
	runners []*Runner

	messages                                                    metric.Int64ObservableCounter
	activeMessages, messagesAwaitingEpoch                       metric.Int64ObservableUpDownCounter
	backlog, members, unattendedGroups, unreadableGroups, epoch metric.Int64ObservableGauge
}

func (m *instruments) create(meter metric.Meter) (err error) {
	if m.messages, err = meter.Int64ObservableCounter("bluegreen.mq.messages", metric.WithUnit("{message}"),
		metric.WithDescription("Messages that consumer groups have read, by result.")); err != nil {
		return err
	}
	for _, c := range []struct {
		into        *metric.Int64ObservableUpDownCounter
		name, about string
	}{
		{&m.activeMessages, "bluegreen.mq.active", "Messages that handlers are processing now."},
		{&m.messagesAwaitingEpoch, "bluegreen.mq.held", "Messages that wait for a newer migration history."},
	} {
		if *c.into, err = meter.Int64ObservableUpDownCounter(c.name, metric.WithUnit("{message}"), metric.WithDescription(c.about)); err != nil {
			return err
		}
	}
	for _, c := range []struct {
		into              *metric.Int64ObservableGauge
		name, unit, about string
	}{
		{&m.backlog, "bluegreen.mq.backlog", "{message}", "Unacknowledged messages of a consumer group."},
		{&m.members, "bluegreen.mq.members", "{member}", "Members of a consumer group."},
		{&m.unattendedGroups, "bluegreen.mq.unattended", "{group}", "Whether a group has messages and no member."},
		{&m.unreadableGroups, "bluegreen.mq.unreadable", "{group}", "Whether the members or the backlog of a consumer group cannot be read from the broker."},
		{&m.epoch, "bluegreen.mq.epoch", "{epoch}", "Epoch of the migration history that the process follows."},
	} {
		if *c.into, err = meter.Int64ObservableGauge(c.name, metric.WithUnit(c.unit), metric.WithDescription(c.about)); err != nil {
			return err
		}
	}
	return nil
}

func (m *instruments) observe(_ context.Context, o metric.Observer) error {
	for _, r := range m.runners {
		status := r.Status()
		o.ObserveInt64(m.epoch, status.Epoch, metric.WithAttributes(attrGroup.String(status.Group)))
		for _, g := range status.Groups {
			m.observeGroup(o, g)
		}
	}
	return nil
}

func (m *instruments) observeGroup(o metric.Observer, g GroupStatus) {
	name := attrGroup.String(g.Name)
	for outcome, n := range map[string]int64{"owned": g.Stats.Owned, "skipped": g.Stats.Skipped, "failed": g.Stats.Failed} {
		o.ObserveInt64(m.messages, n, metric.WithAttributes(name, attrOutcome.String(outcome)))
	}
	group := metric.WithAttributes(name)
	o.ObserveInt64(m.activeMessages, g.Stats.InFlight, group)
	o.ObserveInt64(m.messagesAwaitingEpoch, g.Stats.Held, group)
	unreadable := int64(0)
	if g.Unreadable != nil {
		unreadable = 1
	}
	o.ObserveInt64(m.unreadableGroups, unreadable, group)
	if g.Members < 0 {
		return
	}
	o.ObserveInt64(m.backlog, g.Backlog, group)
	o.ObserveInt64(m.members, int64(g.Members), group)
	alarm := int64(0)
	if g.Unattended {
		alarm = 1
	}
	o.ObserveInt64(m.unattendedGroups, alarm, group)
}
