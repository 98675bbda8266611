//go:build linux

package e2e

import (
	"regexp"
	"testing"

	"github.com/bluegreen-go/bluegreen/controller/e2e/internal/traffic"
	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
)

// The controller has neither the address of RocketMQ nor rights there.
func TestPlanMigratesSubscriptions(t *testing.T) {
	skipUnlessSoak(t)
	broker := rocketmq.RunT(t, rocketmq.WithAddrs(traffic.NameServer, "127.0.0.1:0"), rocketmq.WithTopic(traffic.Topic, 4),
		rocketmq.WithoutAutoGroups(), rocketmq.WithGroup("order"), rocketmq.WithGroup("payment")).Brokers()[0]
	v1 := initialManifests()
	v1.Setting = traffic.SettingConsumes
	s := startShop(t, v1)
	s.installChart()
	s.adopt(v1, "{ramp: {steps: [25], manual: true}, messages: {ramp: true, migrate: true}}")

	v2 := v1.withTag("v2", "order")
	s.apply(v2)
	s.awaitState("Ramping", "waiting", "blue=25% green=75%")
	status := s.bluegreen("mq", "status", channelName, "--name-server", traffic.NameServer)
	for _, group := range []string{"order", "payment"} {
		if !regexp.MustCompile(group + ` +` + traffic.Topic + ` +coloured`).MatchString(status) {
			t.Errorf("group %s is not migrated:\n%s", group, status)
		}
		if got := broker.Members(group + "__blue"); len(got) == 0 {
			t.Errorf("the blue group of %s has no members", group)
		}
	}
	s.act("promote")
	s.awaitIdle(v2, "completed")
}
