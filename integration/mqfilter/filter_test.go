package mqfilter_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
)

// messageKinds contains combinations of epoch and text in messages, with the groups that fetch such a
// message: b for blue, g for green and n for base. The history has two epochs.
var messageKinds = []struct{ epoch, text, fetched string }{
	{"", "", "n"},
	{"1.00001111", "", "n"},
	{"", "#7~order:b:1", "nb"}, // without an epoch it belongs to the base group, although it contains a decision for blue
	{"1.00001111", "#7~order:b:1", "b"},
	{"2.00002222", "order:g:1", "g"},
	{"2.00002222", "#7~order:g:1~stock:b:3", "gb"}, // blue only in another channel
	{"2.00002222", "#7~stock:b:3", "nb"},
	{"2.00002222", "#7", "n"},
	{"3.00003333", "#7~order:b:1", "nb"}, // an epoch that the history does not contain
	{"1.deadbeef", "#7~order:b:1", "nb"}, // from another timeline
	{"1.0000111", "#7~order:b:1", "nb"},  // truncated
	{"01.00001111", "#7~order:b:1", "nb"},
	{"1.00001111", "#7~order:b", "n"},   // truncated, without a decision
	{"1.00001111", "#7~order:b:", "b"},  // truncated, with a decision
	{"1.00001111", "~~order:g:x~", "g"}, // malformed
	{"1.00001111", "#7~reorder:b:1", "nb"},
	{"1.00001111", "#7~order:r:1", "n"},
	{"1.00001111", "#7~border:b:1~order:g:1", "gb"},
	{"1.00001111", "it's :g: 'quoted' ü 中", "ng"},
}

// testEachMessageKindReachesOwner checks that each group handles the messages that it owns,
// whatever their properties are, and that it does not fetch too many others.
func testEachMessageKindReachesOwner(t *testing.T, s *rocketmq.Server) {
	w := newTestSubscription(t, s, "kinds")
	h := w.newHistory(2)
	var all []*primitive.Message
	fetched := map[byte]int64{}
	for i, k := range messageKinds {
		all = append(all, w.newMessage(fmt.Sprint(i), k.epoch, k.text, ""))
		for _, g := range []byte(k.fetched) {
			fetched[g]++
		}
	}
	w.sendMessages(all...)
	d := w.newDriver(h, consumer.MessageSelector{}, rmq.Config{BrokerFilter: true, QueueLock: true})
	members := map[byte]mq.Member{}
	for i, g := range w.consumerGroups() {
		members["nbg"[i]] = w.joinGroup(d, g, h)
	}
	eventually.True(t, "all handled", func() bool { return w.handledCount() == len(all) })
	for i, m := range all {
		if got, want := w.groupsByBody[fmt.Sprint(i)], w.ownerGroup(h, m); !slices.Equal(got, []string{want}) {
			t.Errorf("%+v: handled by %q, want %s", messageKinds[i], got, want)
		}
	}
	for i, g := range w.consumerGroups() {
		eventually.True(t, "no backlog of "+g, func() bool {
			n, err := d.Backlog(t.Context(), g)
			return err == nil && n == 0
		})
		m := members["nbg"[i]].Stats()
		if got, want := m.Owned+m.Skipped, fetched["nbg"[i]]; got != want {
			t.Errorf("%s fetched %d messages of %d, want %d", g, got, len(all), want)
		}
	}
}

// testFilterKeepsUserSelector checks that the filter does not change the selection of the user's
// selector.
func testFilterKeepsUserSelector(t *testing.T, s *rocketmq.Server) {
	checkSelectors(t, s, false)
	checkSelectors(t, s, true)
}

func checkSelectors(t *testing.T, s *rocketmq.Server, queueLock bool) {
	t.Helper()
	for i, tt := range []struct {
		selector consumer.MessageSelector
		want     string // tags
	}{
		{consumer.MessageSelector{Type: consumer.TAG, Expression: "a || it's||BB"}, "a it's BB"},
		{consumer.MessageSelector{Type: consumer.TAG, Expression: "*"}, "a it's Aa BB none"},
		{consumer.MessageSelector{Type: consumer.SQL92, Expression: "TAGS = 'a' OR TAGS IS NULL -- and no more"}, "a none"},
	} {
		w := newTestSubscription(t, s, fmt.Sprintf("selectors-%d-%t", i, queueLock))
		h := w.newHistory(1)
		var want []string
		for _, tag := range []string{"a", "it's", "Aa", "BB", "none"} { // Aa and BB have the same hash
			for _, text := range []string{"", "#7~order:b:1", "#7~order:g:1"} {
				m := w.newMessage(tag+text, h.Stamp("").Property(), text, strings.TrimSuffix(tag, "none"))
				w.sendMessages(m)
				if slices.Contains(strings.Fields(tt.want), tag) {
					want = append(want, tag+text)
				}
			}
		}
		d := w.newDriver(h, tt.selector, rmq.Config{BrokerFilter: true, QueueLock: queueLock})
		for _, g := range w.consumerGroups() {
			w.joinGroup(d, g, h)
		}
		eventually.True(t, "all handled", func() bool { return w.handledCount() >= len(want) })
		w.sendMessages(w.newMessage("last", "", "", "a"), w.newMessage("last", "", "", "a"), w.newMessage("last", "", "", "a"), w.newMessage("last", "", "", "a"))
		want = append(want, "last")
		eventually.True(t, "the last of each queue are handled", func() bool { w.mu.Lock(); defer w.mu.Unlock(); return len(w.groupsByBody["last"]) >= 4 })
		w.mu.Lock()
		for body, groups := range w.groupsByBody {
			if !slices.Contains(want, body) || len(groups) != 1 && body != "last" {
				t.Errorf("%+v: %q was handled by %q", tt.selector, body, groups)
			}
		}
		w.mu.Unlock()
	}
}

// testMembersWithDifferentFilters covers groups with members with and without the filter, and
// members that joined at different epochs. No message may be lost, whichever member's expression
// the broker uses.
func testMembersWithDifferentFilters(t *testing.T, s *rocketmq.Server) {
	for _, order := range []string{"with first", "without first", "epochs", "locks first", "locks last"} {
		w := newTestSubscription(t, s, strings.ReplaceAll(order, " ", "-"))
		h := w.newHistory(3)
		with, without := w.newDriver(h, consumer.MessageSelector{}, rmq.Config{BrokerFilter: true}), w.newDriver(h, consumer.MessageSelector{}, rmq.Config{})
		early := w.newDriver(w.newHistory(1), consumer.MessageSelector{}, rmq.Config{BrokerFilter: true})
		locks := w.newDriver(h, consumer.MessageSelector{}, rmq.Config{BrokerFilter: true, QueueLock: true})
		drivers := map[string][]*rmq.Driver{
			"with first": {with, without}, "without first": {without, with}, "epochs": {early, with}, "locks first": {locks, without}, "locks last": {with, locks},
		}[order]
		var members []mq.Member
		for _, d := range drivers {
			for _, g := range w.consumerGroups() {
				members = append(members, w.joinGroup(d, g, h))
			}
		}
		n := len(messageKinds) * soak.Pick(4, 32) // each kind reaches each queue
		owners := map[string]string{}
		for i := range n {
			k := messageKinds[i%len(messageKinds)]
			m := w.newMessage(fmt.Sprint(i), k.epoch, k.text, "")
			owners[fmt.Sprint(i)] = w.ownerGroup(h, m)
			w.sendMessages(m)
		}
		eventually.True(t, "all handled", func() bool { return w.handledCount() == n })
		again := 0
		w.mu.Lock()
		for body, groups := range w.groupsByBody {
			again += len(groups) - 1
			if slices.ContainsFunc(groups, func(g string) bool { return g != owners[body] }) {
				t.Errorf("%s: message %s was handled by %q, want %s", order, body, groups, owners[body])
			}
		}
		w.mu.Unlock()
		var sum mq.MemberStats
		for _, m := range members {
			sum = sum.Add(m.Stats())
		}
		t.Logf("%s: %d messages, %d fetched by three groups, %d handled again", order, n, sum.Owned+sum.Skipped, again)
	}
}

// testOffsetsAdvancePastFilteredMessages checks that the offsets of queues that contain only
// messages of other groups are still committed, by a member that stays and by one that leaves
// immediately.
func testOffsetsAdvancePastFilteredMessages(t *testing.T, s *rocketmq.Server) {
	w := newTestSubscription(t, s, "offsets")
	h := w.newHistory(1)
	d := w.newDriver(h, consumer.MessageSelector{}, rmq.Config{BrokerFilter: true})
	blue := w.consumerGroups()[1]
	for i := range 40 {
		w.sendMessages(w.newMessage(fmt.Sprint(i), h.Stamp("").Property(), "#7~order:g:1", ""))
	}
	for i := range 8 { // to reach several queues
		w.sendMessages(w.newMessage(fmt.Sprint("blue", i), h.Stamp("").Property(), "#7~order:b:1", ""))
	}
	for i := range 400 {
		w.sendMessages(w.newMessage(fmt.Sprint("more", i), h.Stamp("").Property(), "#7~order:g:1", ""))
	}
	m, err := d.Join(t.Context(), blue, w.ownershipFunc(blue, h))
	mustSucceed(t, err)
	eventually.True(t, "blue's handled", func() bool { return w.handledCount() == 8 })
	mustSucceed(t, m.Leave(t.Context()))
	if n, err := d.Backlog(t.Context(), blue); n > 0 || err != nil {
		// A member that leaves during a pull does not commit it; the next member does.
		t.Logf("backlog after the leave: %d, %v", n, err)
	}
	stays := w.joinGroup(d, blue, h)
	eventually.True(t, "no backlog", func() bool { n, err := d.Backlog(t.Context(), blue); return err == nil && n == 0 })
	for i := range 100 {
		w.sendMessages(w.newMessage(fmt.Sprint("later", i), h.Stamp("").Property(), "#7~order:g:1", ""))
	}
	eventually.True(t, "no backlog again", func() bool { n, err := d.Backlog(t.Context(), blue); return err == nil && n == 0 })
	if got := stays.Stats(); got != (mq.MemberStats{}) || w.handledCount() != 8 {
		t.Errorf("after all was confirmed, of 500 messages that are not blue's: %+v; %d handled, want 8", got, w.handledCount())
	}
}
