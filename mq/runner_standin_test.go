package mq

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/standin"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestColourWithTrafficJoinsGroupsOfDeadColour(t *testing.T) {
	for stage, alone := range map[sdk.Stage]Groups{sdk.Consuming: AllGroups, sdk.Registered: 0} {
		synctest.Test(t, func(t *testing.T) {
			s := newBlueGreenSubscribers(t)
			s.publishStages(100, stage, sdk.Full)
			time.Sleep(5 * time.Minute)
			blue, green := s.broker.groupsWithColor(sdk.Blue), s.broker.groupsWithColor(sdk.Green)
			sdktest.Shutdown(t, s.clients[sdk.Green])
			time.Sleep(standin.MinVacancyDuration - time.Second)
			if got := s.broker.groupsWithColor(sdk.Blue); got != blue || blue.Has(sdk.Neutral) {
				t.Errorf("%s: blue runs %v while green may only reconnect, and ran %v", stage, got, blue)
			}
			time.Sleep(2 * standin.CheckInterval)
			if got := s.broker.groupsWithColor(sdk.Blue); got != alone {
				t.Errorf("%s: blue runs %v without green, want %v", stage, got, alone)
			}
			client := s.client(sdk.Green)
			s.runners[sdk.Green] = Run(client, Follow(client), sub.Group, []string{sub.Topic}, &fakeDriver{broker: s.broker, color: sdk.Green})
			time.Sleep(2 * standin.CheckInterval)
			s.awaitGroups("green is back", blue, green)
			s.checkNoTransitions("green is back")
			s.shutDown(client, s.clients[sdk.Blue])
		})
	}
}

// comparingDriver counts its reads of members, and knows whether the other colour had other selectors.
type comparingDriver struct {
	*fakeDriver
	differs bool
	reads   atomic.Int64
}

func (d *comparingDriver) DiffersFrom(sdk.Color) bool { return d.differs }

func (d *comparingDriver) Members(ctx context.Context, group string) ([]sdk.Caller, int, error) {
	d.reads.Add(1)
	return d.fakeDriver.Members(ctx, group)
}

// newBlueAlone returns a blue process of a migrated subscriber between releases.
func newBlueAlone(t *testing.T, backlog int64, differs bool) (*subscribers, *comparingDriver) {
	t.Helper()
	open, _ := openAndClosedHistories(t)
	s := &subscribers{
		subscriberCluster: newSubscriberCluster(t, idleChannel("a", "stock")), broker: &fakeBroker{members: map[string][]sdk.Caller{}, backlog: backlog},
		clients: map[sdk.Color]*sdk.Client{}, runners: map[sdk.Color]*Runner{},
	}
	s.publish(open)
	d := &comparingDriver{fakeDriver: &fakeDriver{broker: s.broker, color: sdk.Blue}, differs: differs}
	s.start(sdk.Blue, d)
	return s, d
}

func (s *subscribers) start(color sdk.Color, d Driver) {
	client := s.client(color)
	s.clients[color], s.runners[color] = client, Run(client, Follow(client), sub.Group, []string{sub.Topic}, d)
}

func TestStandInBetweenReleases(t *testing.T) {
	for name, c := range map[string]struct {
		backlog int64
		differs bool
		want    Groups
	}{
		"a backlog":       {7, false, AllGroups},
		"no backlog":      {0, false, baseGroup | blueGroup},
		"other selectors": {7, true, baseGroup | blueGroup},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, _ := newBlueAlone(t, c.backlog, c.differs)
			time.Sleep(100 * time.Second)
			s.broker.mu.Lock()
			s.broker.backlog = 0 // the stand-in stays for later messages
			s.broker.mu.Unlock()
			s.checkNoTransitions(name)
			if got := s.broker.groupsWithColor(sdk.Blue); got != c.want {
				t.Errorf("%s: blue runs %v without green, want %v", name, got, c.want)
			}
			s.start(sdk.Green, &fakeDriver{broker: s.broker, color: sdk.Green})
			time.Sleep(2 * standin.CheckInterval)
			s.awaitGroups(name+": green is back", baseGroup|blueGroup, baseGroup|greenGroup)
			s.shutDown(s.clients[sdk.Green], s.clients[sdk.Blue])
		})
	}
}

func TestHealthyFleetHasNoStandInBetweenReleases(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, d := newBlueAlone(t, 7, false)
		s.start(sdk.Green, &fakeDriver{broker: s.broker, color: sdk.Green})
		time.Sleep(10 * time.Minute)
		if got, limit := d.reads.Load(), int64(20*len(allColors)); got > limit {
			t.Errorf("got %d reads of members in 10 minutes, want at most the %d of the status", got, limit)
		}
		for range 20 {
			sdktest.Shutdown(t, s.clients[sdk.Green])
			time.Sleep(standin.MinVacancyDuration - time.Second)
			if got := s.broker.groupsWithColor(sdk.Blue); got.Has(sdk.Green) {
				t.Errorf("blue runs %v while green restarts", got)
			}
			s.start(sdk.Green, &fakeDriver{broker: s.broker, color: sdk.Green})
			time.Sleep(23 * time.Second)
		}
		s.shutDown(s.clients[sdk.Green], s.clients[sdk.Blue])
	})
}

func TestStandInEndsWithAReleaseThatAllowsNone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := newBlueAlone(t, 7, false)
		time.Sleep(2*time.Minute + time.Second)
		ch := activeChannel("a", sdk.Full, sdk.Full, "stock")
		ch.Revision, ch.WhenEmpty = 100, sdk.Fail
		doc, err := ch.Document()
		if err != nil {
			t.Fatal(err)
		}
		s.source.Put(sdk.ChannelDataID("a"), doc)
		time.Sleep(time.Second)
		if got := s.broker.groupsWithColor(sdk.Blue); got != baseGroup|blueGroup {
			t.Errorf("blue runs %v, want only its own groups", got)
		}
		s.shutDown(s.clients[sdk.Blue])
	})
}
