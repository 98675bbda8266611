package main

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/rlog"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/devstack"
	devmq "github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// TestHelperLaneProcesses is not a test of its own. Other tests run it in a helper process.
func TestHelperLaneProcesses(t *testing.T) {
	nacosAddr, nameServer, _ := strings.Cut(helperArguments(t), " ")
	if nacosAddr == "" {
		return
	}
	rlog.SetLogLevel("fatal")
	startConsumer(t, startProcess(t, nacosAddr, "stock", sdk.Neutral), nameServer)
	lane := startProcessWithIdentity(t, nacosAddr, sdk.Identity{Service: "stock", Lane: "f-1", Host: "desk", PID: 2})
	history := startConsumer(t, lane, nameServer)
	eventually.True(t, "the lane has begun", func() bool { return hasLane(history) })
	eventually.True(t, "the lane has ended", func() bool { return !hasLane(history) })
	if err := lane.Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
	awaitParentTestEnd()
}

func hasLane(history *mq.Follower) bool {
	return len(history.History().Lanes(mq.Subscription{Group: "stock", Topic: "orders"})) > 0
}

// The commands for lanes also move the messages of a lane, with real consumers.
func TestLaneCommandsRouteMessages(t *testing.T) {
	tier.Processes(t)
	runInOwnProcess(t, testLaneCommandsRouteMessages)
}

func testLaneCommandsRouteMessages(t *testing.T) {
	rlog.SetLogLevel("fatal")
	srv := devstack.RunT(t)
	broker := devmq.RunT(t, devmq.WithTopic("orders", 2), devmq.WithGroup("stock"), devmq.WithDelayLevels(time.Hour))
	t.Setenv("NAMESRV_ADDR", broker.NameServerAddr())
	c := commandRunner{t, []string{"--nacos", srv.Addr()}}
	c.expect("settings --jitter-max 10ms", exit.OK)
	c.expect("mq lanes", exit.OK, "no lane has a service that consumes messages")
	c.expect("lane set f-1 stock", exit.OK, `"stock" is in no channel and has no process yet`)
	startHelper(t, "TestHelperLaneProcesses", srv.Addr()+" "+broker.NameServerAddr())
	c.runUntil("lint", "the consumers are there", func(_ int, said string) bool {
		return strings.Contains(said, "messages of subscription stock@orders in lane f-1 are not delivered to the lane (bluegreen mq lanes)")
	})
	c.expect("lane set f-1 stock", exit.OK, "lane f-1 (stock) is open")
	c.runUntil("mq lanes", "the lane's process has its messages", matchesExitAndWords(exit.OK, "stock__lane_f-1  orders  lane f-1, backlog 0"))
	doc, _ := srv.Config(sdk.Group, catalog.Migrations)
	history, err := mq.ParseHistory(doc)
	if err != nil {
		t.Fatal(err)
	}
	sendDelayedMessage(t, broker.NameServerAddr(), history.Stamp("@f-1#7"))
	c.runUntil("lane end f-1 --settle 1ms --timeout 2s", "only the delayed message holds the lane", matchesExitAndWords(exit.Blocked, "group stock__lane_f-1: 1 messages are delayed"))
	broker.Brokers()[0].StepClock(2 * time.Hour)
	c.expect("lane end f-1 --settle 1ms --timeout 1m", exit.OK, "stop its processes")
	if groups := broker.Groups(); slices.Contains(groups, "stock__lane_f-1") || slices.Contains(broker.Topics(), "%RETRY%stock__lane_f-1") {
		t.Errorf("left are groups %q and topics %q", groups, broker.Topics())
	}
	c.expect("mq lanes -o json", exit.OK, "[]")
	c.expect("lane list", exit.OK)
}
