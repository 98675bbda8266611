package pullloop

import (
	"bytes"
	"reflect"
	"strings"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/primitive"
)

// storedMessage returns a message in the format of brokers. Letters stand for its numbers.
func storedMessage(magic, sysFlag, ip, topic string) []byte {
	host := ip + "\x00\x00\x2a\x9f"
	return []byte("size\xda\xa3\x20" + magic + "\xffcrcqueuflag-offset-position\x00\x00\x00" + sysFlag + "--born--" + host + "-stored-" + host +
		"trysprepared\x00\x00\x00\x04body" + topic + "\x00\x0cTAGS\x01a\x02b\x01c\x01\x02")
}

var ordinaryMessage = storedMessage("\xa7", "\x00", "\x7f\x00\x00\x01", "\x06orders")

func TestDecodeMatchesUpstreamClient(t *testing.T) {
	two := bytes.Repeat(ordinaryMessage, 2)
	if got, err := Decode(two); err != nil || !reflect.DeepEqual(got, primitive.DecodeMessage(two)) {
		t.Errorf("got %v, %v; want %v", got, err, primitive.DecodeMessage(two))
	}
	for n := 1; n < len(ordinaryMessage); n++ {
		if _, err := Decode(ordinaryMessage[:n]); err == nil {
			t.Errorf("the first %d bytes are accepted", n)
		}
	}
	long := strings.Repeat("t", 128)
	got, err := Decode(storedMessage("\xab", "\x30", strings.Repeat("\x00", 15)+"\x01", "\x00\x80"+long))
	if err != nil || got[0].Topic != long || got[0].StoreHost != "[::1]:10911" || got[0].GetTags() != "a" {
		t.Errorf("long topic on IPv6: got %v, %v", got, err)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(ordinaryMessage)
	f.Fuzz(func(t *testing.T, body []byte) {
		if msgs, err := Decode(body); len(body) > 0 && (err == nil) == (msgs == nil) {
			t.Errorf("got %d messages and %v, want either messages or an error", len(msgs), err)
		}
	})
}
