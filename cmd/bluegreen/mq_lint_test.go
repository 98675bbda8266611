package main

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// fakeSubscriber is the part of a process that consumes topics in the group of its service.
type fakeSubscriber struct {
	group  string
	topics []string
}

func (fakeSubscriber) Behind(*sdk.Channel) []sdk.Blocker { return nil }

func (s fakeSubscriber) Section() any {
	return sdk.Messages{Consumers: []sdk.Consumer{{Group: s.group, Topics: s.topics}}}
}

// The new code subscribes to one more topic than the old code of the same group.
func TestTopicOnlyInNewCodeIsReported(t *testing.T) {
	release := writePlanFile(t, manualPlan)
	withCLI(t, func(t *testing.T, d *testCLI) {
		for boot, topics := range map[string][]string{"boot0": {"orders", "refunds"}, "boot1": {"orders"}} {
			d.Clients[boot].AddPart(sdk.KindMQ, fakeSubscriber{"order", topics})
			d.Clients[boot].Recheck()
		}
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		d.mustRun("activate checkout")
		const want = "1 of 2 processes in group order do not subscribe to topic refunds"
		for _, line := range []string{"lint", "plan " + release, "close checkout green"} {
			if code, out, errs := d.run(line); !strings.Contains(out+errs, want) {
				t.Errorf("%s: exit %d, want %q in\n%s%s", line, code, want, out, errs)
			}
		}
	})
}

// If the name of a lane's consumer group would be too long, lane set returns an error and does not
// open the lane.
func TestLaneSetRejectsTooLongGroupName(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		d.Clients["boot0"].AddPart(sdk.KindMQ, fakeSubscriber{strings.Repeat("g", 107), []string{"orders"}})
		d.Clients["boot0"].Recheck()
		<-time.After(time.Minute)
		d.expectExit("lane set feature order", exit.Refused, "__lane_feature", "RocketMQ allows 120")
		if got := d.mustRun("lane list"); got != "" {
			t.Errorf("the lane is open: %s", got)
		}
	})
}

func TestLintMessages(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		d.mustRun("channel create nightly --services order")
		start, err := mq.ParseHistory("")
		if err != nil {
			t.Fatal(err)
		}
		entry := func(service, channel string) mq.Entry {
			return mq.Entry{Service: service, Group: service, Topic: "orders", Channel: channel}
		}
		h, err := start.Open(mq.NewMark(), entry("order", "nightly"), entry("payment", "nightly"), entry("mail", "checkout"))
		if err != nil {
			t.Fatal(err)
		}
		doc, err := h.Document()
		if err != nil {
			t.Fatal(err)
		}
		d.backend.Put(catalog.Migrations, doc)
		d.expectExit("lint", exit.ProblemsFound, "payment: the service's messages are routed by the colours of channel nightly, but the service is not in that channel (bluegreen mq rekey checkout --service payment)",
			"mail: subscription mail@orders is still migrated, but no process consumes it", "bluegreen mq retire checkout --consumer-group mail --discard-backlog")
		if _, out, _ := d.run("lint"); strings.Contains(out, "order: its messages") {
			t.Errorf("order belongs to nightly:\n%s", out)
		}
		d.backend.Put(catalog.Migrations, "epoch: many")
		d.expectExit("lint", exit.ProblemsFound, "problem: bluegreen.mq: invalid migration history")
	})
}

// The history contains groups whose names are too long for a retry topic.
func TestLintReportsTooLongGroupNames(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		sub := mq.Subscription{Group: strings.Repeat("g", 114), Topic: "orders"}
		d.Clients["boot0"].AddPart(sdk.KindMQ, fakeSubscriber{sub.Group, []string{sub.Topic}})
		d.Clients["boot0"].Recheck()
		<-time.After(time.Minute)
		d.mustRun("lint")
		must := func(h *mq.History, err error) *mq.History {
			if err != nil {
				t.Fatal(err)
			}
			return h
		}
		h := must(must(must(mq.ParseHistory("")).Prepare(sub)).WithLanes())
		doc, err := must(h.SetLanes(mq.NewMark(), mq.Entry{Service: "order", Subscription: sub, Lane: "f", By: []string{"f"}})).Document()
		if err != nil {
			t.Fatal(err)
		}
		d.backend.Put(catalog.Migrations, doc)
		d.expectExit("lint", exit.ProblemsFound, `__green" has 121 characters`, `__lane_f" has 122 characters`)
	})
}
