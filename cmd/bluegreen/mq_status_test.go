package main

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// slowBroker needs three seconds for an answer.
type slowBroker struct {
	handover.Broker
	group handover.Group
}

func (b slowBroker) Look(context.Context, mq.Subscription) ([]handover.Group, error) {
	<-time.After(3 * time.Second)
	return []handover.Group{b.group, b.group, b.group}, nil
}

// runMQStatus returns the output of mq status for two subscriptions on the broker.
func runMQStatus(t *testing.T, b handover.Broker) (stdout, stderr string) {
	t.Helper()
	var out, errs bytes.Buffer
	withCLI(t, func(t *testing.T, d *testCLI) {
		d.Clients["boot0"].AddPart(sdk.KindMQ, fakeSubscriber{"order", []string{"orders", "refunds"}})
		d.Clients["boot0"].Recheck()
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order")
		brokers := func([]string, primitive.Credentials) (handover.Broker, func(), error) { return b, func() {}, nil }
		open := func(context.Context, connect.Target) (*connect.Connection, error) {
			return &connect.Connection{Backend: d.backend, OpenBrokers: brokers}, nil
		}
		if code := cli.Run(t.Context(), cli.Environment{Out: &out, Err: &errs, Connect: open}, strings.Fields("mq status checkout --name-server mq1;mq2")); code != exit.OK {
			t.Errorf("exit %d: %s", code, &errs)
		}
	})
	return out.String(), errs.String()
}

// While a command waits for a broker, it names RocketMQ and not Nacos.
func TestProgressNamesSlowBroker(t *testing.T) {
	const want = "… waiting for RocketMQ at mq1:9876,mq2:9876"
	if _, got := runMQStatus(t, slowBroker{}); !strings.HasPrefix(got, want) || strings.Contains(got, "Nacos") {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestMQStatusListsBrokersWithoutFilter(t *testing.T) {
	got, _ := runMQStatus(t, slowBroker{group: handover.Group{Unfiltered: []string{"b", "a"}}})
	for _, want := range []string{"no filter on brokers a, b:", "3 times", "enablePropertyFilter=true"} {
		if strings.Count(got, want) != 1 {
			t.Errorf("got\n%swant %q once", got, want)
		}
	}
	if got, _ := runMQStatus(t, slowBroker{}); strings.Contains(got, "filter") {
		t.Errorf("all brokers filter, got\n%s", got)
	}
}

func TestStatusCountsDeadLetters(t *testing.T) {
	if got, _ := runMQStatus(t, slowBroker{group: handover.Group{DeadLetters: 6}}); !strings.Contains(got, "backlog 0, 6 dead letters") {
		t.Errorf("got\n%swant the dead letters", got)
	}
}

// proxyBroker answers as a proxy does: no group is missing, and a group without offsets has all messages ahead.
type proxyBroker struct{ handover.Broker }

func (proxyBroker) Look(_ context.Context, sub mq.Subscription) (groups []handover.Group, _ error) {
	for _, c := range []sdk.Color{sdk.Neutral, sdk.Blue, sdk.Green} {
		groups = append(groups, handover.Group{Name: mq.GroupOf(sub.Group, c), Color: c, Queues: []handover.Queue{{End: 877}}})
	}
	groups[0].Members = []handover.Member{{Color: sdk.Blue}}
	return groups, nil
}

func TestMQStatusShowsOnlyRealBacklogs(t *testing.T) {
	for mode, c := range map[mq.Mode]struct {
		row      string
		backlogs int
	}{
		"":              {"single - 1 blue, backlog 877 - -", 1},
		mq.Ordered:      {"single (ordered) - 1 blue, backlog 877 - -", 1},
		mq.Broadcasting: {"single (broadcasting) - 1 blue - -", 0},
	} {
		withFleet(t, func(t *testing.T, f *testFleet) {
			f.consume("order", "stock", "orders")
			f.report("order", inventory.SubscriberSection, toJSON(t, mq.Subscriber{Group: "stock", Mode: mode}))
			adapt := f.adaptConnection
			f.adaptConnection = func(conn *connect.Connection) {
				adapt(conn)
				conn.OpenBrokers = func([]string, primitive.Credentials) (handover.Broker, func(), error) {
					return proxyBroker{}, func() {}, nil
				}
			}
			if got := f.mustRun("mq status checkout"); !strings.HasSuffix(strings.Join(strings.Fields(got), " "), c.row) {
				t.Errorf("got\n%s\nwant the row %q", got, c.row)
			}
			if got := f.mustRun("mq status checkout -o json"); strings.Count(got, "877") != c.backlogs {
				t.Errorf("mode %q: got\n%s\nwant %d backlogs", mode, got, c.backlogs)
			}
		})
	}
}
