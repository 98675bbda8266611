package main

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/apache/rocketmq-client-go/v2/rlog"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/devstack"
	devmq "github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// TestHelperMQProcesses is not a test of its own. Other tests run it in a helper process.
func TestHelperMQProcesses(t *testing.T) {
	nacosAddr, nameServer, _ := strings.Cut(helperArguments(t), " ")
	if nacosAddr == "" {
		return
	}
	rlog.SetLogLevel("fatal")
	for _, c := range sdk.Colors {
		startConsumer(t, startProcess(t, nacosAddr, "stock", c), nameServer)
	}
	awaitParentTestEnd()
}

// startConsumer makes a process consume orders.
func startConsumer(t *testing.T, client *sdk.Client, nameServer string) *mq.Follower {
	t.Helper()
	history := mq.Follow(client)
	driver, err := rmq.New(tracing.New(client), rmq.WithHistory(history.History)).Driver(rmq.Config{Group: "stock", NameServers: []string{nameServer}})
	if err != nil {
		t.Fatal(err)
	}
	handle := func(context.Context, ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		return consumer.ConsumeSuccess, nil
	}
	if err := driver.Subscribe("orders", consumer.MessageSelector{}, handle); err != nil {
		t.Fatal(err)
	}
	if _, err := driver.Run(history); err != nil {
		t.Fatal(err)
	}
	return history
}

// sendDelayedMessage sends a message that is delivered an hour later.
func sendDelayedMessage(t *testing.T, nameServer string, stamp mq.Stamp) {
	t.Helper()
	p, err := rocketmq.NewProducer(producer.WithNsResolver(primitive.NewPassthroughResolver([]string{nameServer})), producer.WithGroupName("late"))
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = p.Shutdown() }()
	m := primitive.NewMessage("orders", []byte("late")).WithDelayTimeLevel(1)
	m.WithProperty(tracing.Key, stamp.Text)
	m.WithProperty(mq.KeyEpoch, stamp.Property())
	if _, err := p.SendSync(t.Context(), m); err != nil {
		t.Fatal(err)
	}
}

// The commands migrate a subscription from one consumer group to three and back, with real
// consumers.
func TestConsumerGroupMigration(t *testing.T) {
	tier.Processes(t)
	runInOwnProcess(t, testConsumerGroupMigration)
}

func testConsumerGroupMigration(t *testing.T) {
	rlog.SetLogLevel("fatal")
	srv := devstack.RunT(t)
	broker := devmq.RunT(t, devmq.WithTopic("orders", 2), devmq.WithGroup("stock"), devmq.WithDelayLevels(time.Hour))
	t.Setenv("NAMESRV_ADDR", broker.NameServerAddr())
	c := commandRunner{t, []string{"--nacos", srv.Addr()}}
	c.expect("channel create checkout --services stock", exit.OK)
	c.expect("settings --jitter-max 10ms", exit.OK)
	c.expect("mq status checkout", exit.OK, "no process of the channel's services consumes messages")
	c.expect("mq status chekout", exit.Refused, `there is no channel "chekout"; did you mean checkout?`)
	startHelper(t, "TestHelperMQProcesses", srv.Addr()+" "+broker.NameServerAddr())
	c.runUntil("mq status checkout", "the consumers are there", matchesExitAndWords(exit.OK, "1 blue + 1 green"))
	c.expect("mq replay checkout --since 1h", exit.OK, "left out: messages that were stored before", "set an earlier --since")
	c.expect("mq commit checkout", exit.Refused, "stock@orders of service stock; run mq prepare first")
	c.expect("mq prepare checkout --dry-run", exit.OK, "would write bluegreen.mq", "+ prepared:")
	c.expect("mq prepare checkout", exit.OK, "prepared")
	c.expect("mq commit checkout", exit.OK, "coloured", "checkout", "published revision 3 of the migration history, epoch 1")
	doc, _ := srv.Config(sdk.Group, catalog.Migrations)
	history, err := mq.ParseHistory(doc)
	if err != nil {
		t.Fatal(err)
	}
	sendDelayedMessage(t, broker.NameServerAddr(), history.Stamp("checkout:b:1"))
	c.runUntil("mq retire checkout --settle 0 --timeout 3s", "only the delayed message holds the group", matchesExitAndWords(exit.Blocked, "group stock__blue: 1 messages are delayed"))
	broker.Brokers()[0].StepClock(2 * time.Hour)
	c.expect("mq retire checkout --settle 0 -o json", exit.OK, `"state": "single"`)
	eventually.True(t, "blue's group is empty and has no members", func() bool {
		_, out, errs := c.run("mq status checkout -o json")
		var all []handover.Status
		if err := json.Unmarshal([]byte(out), &all); err != nil || len(all) != 1 || len(all[0].Groups) != 3 {
			t.Fatalf("got %s%s, %v", out, errs, err)
		}
		blue := all[0].Groups[1]
		return len(blue.Members) == 0 && blue.Waiting() == 0
	})
}
