package mq

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/standin"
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
