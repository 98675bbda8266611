package pullloop

import (
	"bytes"
	"compress/zlib"
	"errors"
	"io"
	"net/netip"
	"strings"

	"github.com/apache/rocketmq-client-go/v2/primitive"
)

// magicLongTopic marks a message whose topic has a length of two bytes instead of one.
const magicLongTopic = 0xDAA320AB

// Decode parses the messages of a pull. Their bodies refer to the memory of body. It returns the
// same values as the client's decoder in less time, and also reads IPv6 hosts and long topics.
func Decode(body []byte) (msgs []*primitive.MessageExt, err error) {
	for r := (reader{rest: body}); len(r.rest) > 0; {
		if msgs = append(msgs, r.message()); r.short {
			return nil, errors.New("malformed messages: the last one ends too early")
		}
	}
	return msgs, nil
}

// reader reads stored messages. short is set if data was missing.
type reader struct {
	rest  []byte
	short bool
}

func (r *reader) message() *primitive.MessageExt {
	m := &primitive.MessageExt{StoreSize: int32(r.number(4))}
	topicLength := int64(1)
	if r.number(4) == magicLongTopic {
		topicLength = 2
	}
	m.BodyCRC = int32(r.number(4))
	m.Queue = &primitive.MessageQueue{QueueId: int(r.number(4))}
	m.Flag, m.QueueOffset = int32(r.number(4)), r.number(8)
	position := r.take(8)
	m.CommitLogOffset, m.SysFlag, m.BornTimestamp = numberOf(position), int32(r.number(4)), r.number(8)
	m.BornHost, _ = r.host(m.SysFlag&primitive.FlagBornHostV6 != 0)
	m.StoreTimestamp = r.number(8)
	var store []byte
	m.StoreHost, store = r.host(m.SysFlag&primitive.FlagStoreHostV6 != 0)
	m.ReconsumeTimes, m.PreparedTransactionOffset = int32(r.number(4)), r.number(8)
	if m.Body = r.take(r.number(4)); m.SysFlag&primitive.FlagCompressed != 0 {
		m.Body = inflate(m.Body)
	}
	m.Topic = string(r.take(r.number(topicLength)))
	properties := parseProperties(string(r.take(r.number(2))))
	m.WithProperties(properties)
	m.OffsetMsgId = upperHex(store, position)
	if m.MsgId = properties[primitive.PropertyUniqueClientMessageIdKeyIndex]; m.MsgId == "" {
		m.MsgId = m.OffsetMsgId
	}
	return m
}

func (r *reader) take(n int64) (part []byte) {
	if n > int64(len(r.rest)) {
		r.short, r.rest = true, nil
		return nil
	}
	part, r.rest = r.rest[:n:n], r.rest[n:]
	return part
}

func (r *reader) number(size int64) int64 { return numberOf(r.take(size)) }

func numberOf(raw []byte) (n int64) {
	for _, b := range raw {
		n = n<<8 | int64(b)
	}
	return n
}

// host reads an IP address and a port of four bytes.
func (r *reader) host(isV6 bool) (text string, raw []byte) {
	size := int64(4)
	if isV6 {
		size = 16
	}
	if raw = r.take(size + 4); r.short {
		return "", nil
	}
	ip, _ := netip.AddrFromSlice(raw[:size])
	return netip.AddrPortFrom(ip, uint16(numberOf(raw[size:]))).String(), raw
}

func parseProperties(text string) map[string]string {
	const added = 3 // by the member, before it calls the handler
	all := make(map[string]string, strings.Count(text, "\x01")+added)
	for item := range strings.SplitSeq(text, "\x02") {
		if name, value, ok := strings.Cut(item, "\x01"); ok && !strings.Contains(value, "\x01") {
			all[name] = value
		}
	}
	return all
}

func upperHex(parts ...[]byte) string {
	const digits = "0123456789ABCDEF"
	text := make([]byte, 0, 64)
	for _, part := range parts {
		for _, b := range part {
			text = append(text, digits[b>>4], digits[b&15])
		}
	}
	return string(text)
}

// inflate decompresses a body. As the client does, it returns other formats than zlib unchanged.
func inflate(body []byte) []byte {
	if r, err := zlib.NewReader(bytes.NewReader(body)); err == nil {
		if plain, err := io.ReadAll(r); err == nil {
			return plain
		}
	}
	return body
}
