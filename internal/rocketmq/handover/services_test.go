package handover_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// startGroup starts a consumer of a group on both colours of a service.
func (w *testCluster) startGroup(service, group string) {
	for _, c := range sdk.Colors {
		id := sdk.Identity{Service: service, Color: c, Boot: service + "-" + group + "-" + c.String(), Host: "host"}
		client := w.Start(id)
		mq.Run(client, mq.Follow(client), group, []string{"orders"}, driver{w.brokers, id, ""})
	}
	time.Sleep(10 * time.Second)
}

func (w *testCluster) stopBothColors(bootPrefix string) {
	for _, c := range sdk.Colors {
		sdktest.Shutdown(w.t, w.Clients[bootPrefix+"-"+c.String()])
	}
	time.Sleep(10 * time.Second)
}

// setServices replaces a channel. Without services, it only deletes it.
func (w *testCluster) setServices(channel string, services ...string) {
	w.t.Helper()
	err := w.store.Delete(w.t.Context(), channel)
	if err == nil && len(services) > 0 {
		_, err = w.store.Create(w.t.Context(), channel, services)
	}
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *testCluster) expectMisplaced(want ...handover.Misplaced) {
	w.t.Helper()
	rules, errRules := w.store.Rules(w.t.Context())
	reports, errReports := w.store.Agents(w.t.Context())
	if err := errors.Join(errRules, errReports); err != nil {
		w.t.Fatal(err)
	}
	if got := handover.FindMisplaced(rules, reports, w.history()); !slices.Equal(got, want) {
		w.t.Errorf("got %#v, want %#v", got, want)
	}
}

var mailOrders = mq.Subscription{Group: "mail", Topic: "orders"}

func withMigratedCluster(t *testing.T, f func(t *testing.T, w *testCluster)) {
	t.Helper()
	withCluster(t, func(t *testing.T, w *testCluster) {
		time.Sleep(10 * time.Second)
		must(w, prepare, commit)
		f(t, w)
	})
}

func TestRenamedServiceKeepsItsMigration(t *testing.T) {
	withMigratedCluster(t, func(t *testing.T, w *testCluster) {
		w.startGroup("notify", "mail")
		must(w, prepare, commit) // while both names run
		w.expectMisplaced()
		w.stopBothColors("mail")
		w.setServices("checkout", "stock", "notify")
		w.expectMisplaced()
		got, err := retire(w)
		if checkStates(t, "retire", got, err, handover.Single, handover.Single); got[0].Service != "notify" {
			t.Errorf("got service %s, want notify", got[0].Service)
		}
	})
}

func TestSharedGroupIsNotMigrated(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startGroup("notify", "mail")
		if _, err := prepare(w); !errors.Is(err, handover.ErrTarget) || !strings.Contains(err.Error(), "mail, notify") {
			t.Errorf("got %v, want a refusal with both services", err)
		}
	})
}

// One of two groups goes to another service. Then either service moves to another channel.
func TestSplitServiceMovesToAnotherChannel(t *testing.T) {
	for moves, stays := range map[string]string{"mail": "sms", "sms": "mail"} {
		withMigratedCluster(t, func(t *testing.T, w *testCluster) {
			w.brokers.update(func() { w.brokers.createdGroups["sms"] = true })
			w.startGroup("mail", "sms")
			must(w, prepare, commit)
			w.stopBothColors("mail-sms")
			w.startGroup("sms", "sms")
			w.setServices("checkout", "stock", stays)
			w.setServices("nightly", moves)
			w.expectMisplaced(handover.Misplaced{
				Group: moves, Topic: "orders", Service: moves, Channel: "checkout", NewChannel: "nightly", HasProcesses: true,
			})
			got, err := w.migrator.Rekey(t.Context(), handover.Target{Channel: "nightly", Services: []string{moves}})
			if checkStates(t, "rekey "+moves, got, err, handover.Colored); got[0].Channel != "nightly" {
				t.Errorf("got channel %q, want nightly", got[0].Channel)
			}
			w.expectMisplaced()
		})
	}
}

func TestMigrationEndsAfterItsChannelIsDeleted(t *testing.T) {
	withMigratedCluster(t, func(t *testing.T, w *testCluster) {
		w.setServices("checkout")
		got, err := retire(w)
		checkStates(t, "retire", got, err, handover.Single)
		w.expectMisplaced(handover.Misplaced{Subscription: stock, Service: "stock", Channel: "checkout", NewChannel: "nightly", HasProcesses: true})
	})
}

func TestBacklogIsDiscardedOnlyOnRequestAndWithoutConsumers(t *testing.T) {
	withMigratedCluster(t, func(t *testing.T, w *testCluster) {
		w.stopBothColors("mail")
		w.setServices("checkout", "stock")
		w.expectMisplaced(handover.Misplaced{Subscription: mailOrders, Service: "mail", Channel: "checkout"})
		must(w, prepare, commit)
		w.brokers.update(func() { w.brokers.endOffset += 5 })
		if _, err := retire(w); err == nil || !strings.Contains(err.Error(), "--discard-backlog") {
			t.Errorf("got %v, want a blocker with the flag", err)
		}
		w.migrator = handover.New(w.store, w.brokers, handover.WithDiscardedBacklog())
		w.brokers.update(func() { w.brokers.members["mail__blue"] = []handover.Member{{Client: "without a report"}} })
		got, _ := retire(w)
		checkStates(t, "with a member", got, nil, handover.Returning, handover.Returning)
		w.brokers.update(func() { w.brokers.members["mail__blue"] = nil })
		got, _ = retire(w)
		checkStates(t, "without members", got, nil, handover.Single, handover.Returning)
		got, err := w.migrator.Retire(t.Context(), handover.Target{Channel: "checkout", Groups: []string{"mail"}})
		checkStates(t, "again", got, err)
		w.expectMisplaced()
	})
}

// brokersWithoutMailTopic do not find the topic of the group mail.
type brokersWithoutMailTopic struct{ *fakeBrokers }

func (b brokersWithoutMailTopic) Look(ctx context.Context, sub mq.Subscription) ([]handover.Group, error) {
	if sub == mailOrders {
		return nil, remoting.ErrNoTopic
	}
	return b.fakeBrokers.Look(ctx, sub)
}

func TestMissingTopicBlocksOnlyItsSubscription(t *testing.T) {
	withMigratedCluster(t, func(t *testing.T, w *testCluster) {
		w.migrator = handover.New(w.store, brokersWithoutMailTopic{w.brokers}, handover.WithDiscardedBacklog())
		got, err := w.migrator.Status(t.Context(), checkout)
		if checkStates(t, "status", got, err, handover.Colored, handover.Colored); !strings.Contains(fmt.Sprint(got[0].Holds), "no such topic") {
			t.Errorf("got the blockers %v, want the topic", got[0].Holds)
		}
		got, _ = retire(w)
		checkStates(t, "with consumers", got, nil, handover.Returning, handover.Single)
		w.stopBothColors("mail")
		got, err = retire(w)
		checkStates(t, "without consumers", got, err, handover.Single, handover.Single)
	})
}
