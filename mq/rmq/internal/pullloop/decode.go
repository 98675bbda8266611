package pullloop

import (
	"errors"
	"net/netip"
	"strings"

	"github.com/apache/rocketmq-client-go/v2/primitive"
)

// longTopicMagicCode marks a message whose topic has a length of two bytes instead of one.
const longTopicMagicCode = 0xDAA320AB

// Decode parses the messages of a pull. Their bodies refer to the memory of body. It returns the
// same values as the client's decoder in less time, and also reads IPv6 hosts and long topics.
func Decode(body []byte) (msgs []*primitive.MessageExt, err error) {
	for r := (messageDecoder{unread: body}); len(r.unread) > 0; {
		if msgs = append(msgs, r.readMessage()); r.isTruncated {
			return nil, errors.New("malformed pull response: the last message is truncated")
		}
	}
	return msgs, nil
}

// messageDecoder reads stored messages. isTruncated is set if data was missing.
type messageDecoder struct {
	unread      []byte
	isTruncated bool
}

func (r *messageDecoder) readMessage() *primitive.MessageExt {
	m := &primitive.MessageExt{StoreSize: int32(r.readInt(4))}
	topicLength := int64(1)
	if r.readInt(4) == longTopicMagicCode {
		topicLength = 2
	}
	m.BodyCRC = int32(r.readInt(4))
	m.Queue = &primitive.MessageQueue{QueueId: int(r.readInt(4))}
	m.Flag, m.QueueOffset = int32(r.readInt(4)), r.readInt(8)
	position := r.readBytes(8)
	m.CommitLogOffset, m.SysFlag, m.BornTimestamp = bigEndian(position), int32(r.readInt(4)), r.readInt(8)
	m.BornHost, _ = r.readHost(m.SysFlag&primitive.FlagBornHostV6 != 0)
	m.StoreTimestamp = r.readInt(8)
	var store []byte
	m.StoreHost, store = r.readHost(m.SysFlag&primitive.FlagStoreHostV6 != 0)
	m.ReconsumeTimes, m.PreparedTransactionOffset = int32(r.readInt(4)), r.readInt(8)
	if m.Body = r.readBytes(r.readInt(4)); m.SysFlag&primitive.FlagCompressed != 0 {
		m.Body = decompress(m.Body, m.SysFlag)
	}
	m.Topic = string(r.readBytes(r.readInt(topicLength)))
	properties := parseProperties(string(r.readBytes(r.readInt(2))))
	m.WithProperties(properties)
	m.OffsetMsgId = upperHex(store, position)
	if m.MsgId = properties[primitive.PropertyUniqueClientMessageIdKeyIndex]; m.MsgId == "" {
		m.MsgId = m.OffsetMsgId
	}
	return m
}

func (r *messageDecoder) readBytes(n int64) (part []byte) {
	if n > int64(len(r.unread)) {
		r.isTruncated, r.unread = true, nil
		return nil
	}
	part, r.unread = r.unread[:n:n], r.unread[n:]
	return part
}

func (r *messageDecoder) readInt(size int64) int64 { return bigEndian(r.readBytes(size)) }

func bigEndian(raw []byte) (n int64) {
	for _, b := range raw {
		n = n<<8 | int64(b)
	}
	return n
}

// readHost reads an IP address and a port of four bytes.
func (r *messageDecoder) readHost(isV6 bool) (text string, raw []byte) {
	size := int64(4)
	if isV6 {
		size = 16
	}
	if raw = r.readBytes(size + 4); r.isTruncated {
		return "", nil
	}
	ip, _ := netip.AddrFromSlice(raw[:size])
	return netip.AddrPortFrom(ip, uint16(bigEndian(raw[size:]))).String(), raw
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
