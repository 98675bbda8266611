package rmqwire

import (
	"bytes"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

func TestStoredMessageDecoding(t *testing.T) {
	m := &message{
		topic: "orders", queue: 3, queueOffset: 4, logOffset: 5, flag: 6, sysFlag: 7, bornTimestamp: 8, bornHost: "10.0.0.1:9", storeTimestamp: 10,
		storeHost: "127.0.0.1:11", reconsumeCount: 12, preparedTransactionOffset: 13, body: []byte("body"), properties: properties{{"a", "b"}, {"c", ""}},
	}
	m.encodedProperties = m.properties.encode()
	raw := m.appendEncoded(nil)
	got, err := readMessage(bytes.NewReader(raw))
	if err != nil || !reflect.DeepEqual(got, m) {
		t.Errorf("got %+v, %v; want %+v", got, err, m)
	}
	for i := range raw {
		if _, err := readMessage(bytes.NewReader(raw[:i])); err == nil {
			t.Errorf("%d of %d bytes are a message", i, len(raw))
		}
	}
	for _, i := range []int{0, 3, 4, 8, len(raw) - 1 - len(m.encodedProperties), 84, 87} { // lengths, magic, sum
		bad := bytes.Clone(raw)
		bad[i] ^= 0x7F
		if _, err := readMessage(bytes.NewReader(bad)); err == nil {
			t.Errorf("with byte %d changed it is a message", i)
		}
	}
}

// restartFromState returns a broker that starts from the state of another one.
func (b testBroker) restartFromState() testBroker {
	b.t.Helper()
	old := b.snapshotState()
	for i, m := range old.commitLog {
		var err error
		if old.commitLog[i], err = readMessage(bytes.NewReader(m.appendEncoded(nil))); err != nil {
			b.t.Fatal(err)
		}
	}
	next := testBroker{b.t, newBroker(b.opts, b.name, b.clock, newFaults(), b.addr)}
	if err := next.restore(old); err != nil {
		b.t.Fatal(err)
	}
	return next
}

func TestStateSurvivesRestart(t *testing.T) {
	withTestBroker(t, Options{Checks: TransactionChecks{FirstDelay: time.Minute, Interval: time.Minute, MaxChecks: 3}}, func(b testBroker) {
		for _, body := range []string{"one", "two", "three"} {
			b.send("orders", body, "")
		}
		b.Trim("orders", 2)
		b.send("orders", "soon", "DELAY\x01"+"1\x02")
		b.send("orders", "later", "DELAY\x01"+"4\x02")
		b.send("gone", "x", "")
		b.call(&fakePeer{}, remoting.ReqDeleteTopicBroker, map[string]string{"topic": "gone"}, nil)
		b.CreateGroup("g")
		b.call(&fakePeer{}, remoting.ReqUpdateConsumerOffset, map[string]string{
			"topic": "orders", "queueId": "0", "consumerGroup": "g", "commitOffset": "2",
		}, nil)
		b.sendHalfMessage("undecided")
		time.Sleep(time.Second)
		synctest.Wait()
		messages, offsets := b.Messages("orders"), b.Offsets("g")

		b = b.restartFromState()
		if got := b.Messages("orders"); len(got) != 3 || !reflect.DeepEqual(got, messages) {
			t.Errorf("messages %+v, want %+v", got, messages)
		}
		if got := b.Offsets("g"); !reflect.DeepEqual(got, offsets) || len(b.Groups()) != 1 {
			t.Errorf("groups %q with %v, want g with %v", b.Groups(), got, offsets)
		}
		if got := strings.Join(b.Topics(), " "); got != "orders" || len(b.commitLog) != 5 {
			t.Errorf("topics %s with %d messages in the log, want orders with 5", got, len(b.commitLog))
		}
		p := &fakePeer{}
		b.registerProducer(p, "p")
		time.Sleep(time.Minute)
		synctest.Wait()
		if got := b.messageBodies("orders"); len(got) != 4 || got[3] != "later" {
			t.Errorf("after a minute %q, want the delayed message as well", got)
		}
		if p.countNotifications() != 1 {
			t.Errorf("the producer was asked %d times about its transaction, want once", p.countNotifications())
		}
	})
}

func TestStateFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "state")
	opts := Options{StateFile: path, Delays: []time.Duration{time.Second}}
	s := start(t, opts)
	s.Brokers()[0].CreateTopic("orders", 3)
	addr := s.Brokers()[0].Addr()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = start(t, opts)
	if got := len(s.Brokers()[0].MaxOffsets("orders")); got != 3 || s.Brokers()[0].Addr() != addr {
		t.Errorf("%d queues at %s, want 3 at %s", got, s.Brokers()[0].Addr(), addr)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	for _, bad := range []string{"", "{}\n", "no\n", `{"version":1,"brokers":[{"name":"b","messages":1}]}` + "\n"} {
		if err := os.WriteFile(path, []byte(bad), 0o600); err != nil {
			t.Fatal(err)
		}
		if s, err := Start(Options{StateFile: path, BrokerNames: []string{"b"}}); err == nil || !strings.Contains(err.Error(), path) {
			t.Errorf("from %q: %v, want an error that names the file", bad, err)
			_ = s.Close()
		}
	}
}
