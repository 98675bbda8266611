package remoting

import (
	"encoding/binary"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// languages contains the protocol's languages, indexed by their number in binary headers.
var languages = []string{
	"JAVA", "CPP", "DOTNET", "PYTHON", "DELPHI", "ERLANG", "RUBY", "OTHER", "HTTP", "GO", "PHP", "OMS", "RUST", "NODE_JS",
}

// binaryHeader returns the header in RocketMQ's binary form. It consists of the code (2 bytes),
// language (1), version (2), opaque (4), flag (4), the length of the remark (4), the remark, the
// length of all fields (4) and the fields. A field consists of the length of the name (2), the
// name, the length of the value (4) and the value.
func (c *Command) binaryHeader() []byte {
	e := binary.BigEndian
	const fixed, perField = 21, 6 // bytes of the numbers and lengths
	size := 0
	for name, value := range c.Fields {
		size += perField + len(name) + len(value)
	}
	h := e.AppendUint16(make([]byte, 0, fixed+len(c.Remark)+size), uint16(c.Code))
	h = append(h, byte(max(slices.Index(languages, c.Language), 0)))
	h = e.AppendUint16(h, uint16(c.Version))
	h = e.AppendUint32(h, uint32(c.Opaque))
	h = e.AppendUint32(h, uint32(c.Flag))
	h = append(e.AppendUint32(h, uint32(len(c.Remark))), c.Remark...)
	h = e.AppendUint32(h, uint32(size))
	for name, value := range c.Fields {
		h = append(e.AppendUint16(h, uint16(len(name))), name...)
		h = append(e.AppendUint32(h, uint32(len(value))), value...)
	}
	return h
}

var errTruncatedHeader = message.DeclareError("broker.header-end", "unexpected end of data")

// readBinaryHeader parses a header that binaryHeader has encoded.
func (c *Command) readBinaryHeader(raw []byte) error {
	r := headerReader{unread: raw}
	c.Binary = true
	c.Code = int(int16(r.readInt(2)))
	if language := r.readInt(1); language < len(languages) {
		c.Language = languages[language]
	}
	c.Version = r.readInt(2)
	c.Opaque = int32(r.readInt(4))
	c.Flag = int(int32(r.readInt(4)))
	c.Remark = r.readString(4)
	fields := headerReader{unread: []byte(r.readString(4)), isTruncated: r.isTruncated}
	for len(fields.unread) > 0 && !fields.isTruncated {
		if c.Fields == nil {
			c.Fields = map[string]string{}
		}
		name := fields.readString(2)
		c.Fields[name] = fields.readString(4)
	}
	if fields.isTruncated {
		return errTruncatedHeader
	}
	return nil
}

// headerReader reads numbers and strings. isTruncated is set if data was missing.
type headerReader struct {
	unread      []byte
	isTruncated bool
}

func (r *headerReader) readInt(size int) (n int) {
	for _, b := range []byte(r.readBytes(size)) {
		n = n<<8 | int(b)
	}
	return n
}

// readString reads a length-prefixed string. The length has the given size in bytes.
func (r *headerReader) readString(size int) string { return r.readBytes(r.readInt(size)) }

func (r *headerReader) readBytes(n int) string {
	if n < 0 || n > len(r.unread) { // a 32-bit int may overflow
		r.isTruncated, r.unread = true, nil
		return ""
	}
	part := r.unread[:n]
	r.unread = r.unread[n:]
	return string(part)
}
