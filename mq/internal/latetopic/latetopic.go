// Package latetopic tracks the topics that did not exist when a consumer subscribed to them.
package latetopic

import (
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// startMargin allows for the clock of a broker, and for the time until the name servers list a new topic.
const startMargin = time.Minute

// Tracker has the late topics of one consumer. Its methods may be called concurrently.
type Tracker struct {
	client       *sdk.Client
	group        string
	missingSince sync.Map // topic → time.Time
	found        sync.Map // topic → true
}

// New returns the tracker of a base group.
func New(client *sdk.Client, group string) *Tracker { return &Tracker{client: client, group: group} }

// MarkMissing records that a server does not know a topic. It ignores a topic that has existed before, whose
// brokers are probably down.
func (t *Tracker) MarkMissing(topic string) {
	if _, isFound := t.found.Load(topic); isFound {
		return
	}
	if _, isKnown := t.missingSince.LoadOrStore(topic, time.Now()); !isKnown {
		t.client.Logger().Warn("bluegreen: a subscribed topic does not exist; the consumer reads it as soon as it is created", "group", t.group, "topic", topic)
		t.client.Recheck()
	}
}

// MarkFound records that a topic exists.
func (t *Tracker) MarkFound(topic string) {
	wasMissing := t.IsMissing(topic)
	if t.found.Store(topic, true); wasMissing {
		t.client.Logger().Info("bluegreen: a missing topic now exists", "group", t.group, "topic", topic)
		t.client.Recheck()
	}
}

// IsMissing reports whether a topic was missing, and has not been found since.
func (t *Tracker) IsMissing(topic string) bool {
	_, isLate := t.missingSince.Load(topic)
	_, isFound := t.found.Load(topic)
	return isLate && !isFound
}

// StartTime returns a time before the first message of a topic that was missing. A topic also seems missing while
// its brokers are down, so a new group that began at offset 0 could read days of old messages.
func (t *Tracker) StartTime(topic string) (at time.Time, isLate bool) {
	since, isLate := t.missingSince.Load(topic)
	if !isLate {
		return time.Time{}, false
	}
	return since.(time.Time).Add(-startMargin), true
}
