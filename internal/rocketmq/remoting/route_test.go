package remoting

import (
	"crypto/hmac"
	"crypto/sha1"
	"encoding/base64"
	"errors"
	"reflect"
	"testing"
)

func TestParseRoute(t *testing.T) {
	old := `{"brokerDatas":[{"brokerAddrs":{0:"10.0.0.2:10911",1:"10.0.0.3:10911"},"brokerName":"b","cluster":"c"},` +
		`{"brokerAddrs":{1:"10.0.0.4:10911"},"brokerName":"a","cluster":"c"}],` +
		`"queueDatas":[{"brokerName":"b","perm":6,"readQueueNums":2,"writeQueueNums":1,"topicSysFlag":0},` +
		`{"brokerName":"a","perm":2,"readQueueNums":4,"writeQueueNums":4,"topicSysFlag":0}]}`
	got, err := parseRoute("t", []byte(old))
	if err != nil {
		t.Fatal(err)
	}
	want := &Route{
		Topic: "t", Queues: []Queue{{"t", "b", 0}, {"t", "b", 1}},
		WritableQueues: []Queue{{"t", "a", 0}, {"t", "a", 1}, {"t", "a", 2}, {"t", "a", 3}, {"t", "b", 0}},
		Brokers:        []Broker{{"c", "b", "10.0.0.2:10911"}},
		Slaves:         []Broker{{"c", "a", "10.0.0.4:10911"}},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if _, err := parseRoute("t", []byte(`{"queueDatas":`)); err == nil {
		t.Error("half a route is none")
	}
}

func TestQuoteNumericKeys(t *testing.T) {
	tests := []struct{ in, want string }{
		{`{0:1,12:"x"}`, `{"0":1,"12":"x"}`},
		{`{"0":1}`, `{"0":1}`},
		{`{"a":"{1:2,3:4"}`, `{"a":"{1:2,3:4"}`},
		{`{"a":"\",1:","b":[1,2]}`, `{"a":"\",1:","b":[1,2]}`},
		{`{1`, `{1`},
		{``, ``},
	}
	for _, tt := range tests {
		if got := string(quoteNumericKeys([]byte(tt.in))); got != tt.want {
			t.Errorf("%s: got %s, want %s", tt.in, got, tt.want)
		}
	}
}

// The signature covers the values sorted by their names, and then the body.
func TestSign(t *testing.T) {
	c := &Command{Fields: map[string]string{"topic": "t", "Zeta": "z", "Signature": "of another"}, Body: []byte("body")}
	Credentials{AccessKey: "ak", SecretKey: "sk", SecurityToken: "st"}.sign(c)
	mac := hmac.New(sha1.New, []byte("sk"))
	mac.Write([]byte("ak" + "st" + "z" + "t" + "body"))
	want := map[string]string{
		"topic": "t", "Zeta": "z", "AccessKey": "ak", "SecurityToken": "st",
		"Signature": base64.StdEncoding.EncodeToString(mac.Sum(nil)),
	}
	if !reflect.DeepEqual(c.Fields, want) {
		t.Errorf("got %q, want %q", c.Fields, want)
	}
	plain := &Command{Fields: map[string]string{}}
	Credentials{}.sign(plain)
	if len(plain.Fields) != 0 {
		t.Errorf("without an account: %q", plain.Fields)
	}
}

// RocketMQ 5.3.3 answers like this after mqadmin updateStaticTopic.
func TestStaticTopic(t *testing.T) {
	const body = `{"brokerDatas":[{"brokerAddrs":{"0":"127.0.0.1:10911"},"brokerName":"broker-a","cluster":"DefaultCluster"}],
		"queueDatas":[{"brokerName":"broker-a","perm":6,"readQueueNums":4,"topicSysFlag":0,"writeQueueNums":4}],
		"topicQueueMappingByBroker":{"broker-a":{"bname":"broker-a","currIdMap":{0:0,1:1,2:2,3:3},"epoch":1797881566708,"scope":"__global__","topic":"s","totalQueues":4}}}`
	if _, err := parseRoute("s", []byte(body)); !errors.Is(err, errStaticTopic) {
		t.Errorf("got %v, want %v", err, errStaticTopic)
	}
}
