package remoting

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"strconv"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Flags of a command.
const (
	FlagResponse = 1 << 0
	FlagOneWay   = 1 << 1
)

const (
	// maxFrameSize is the maximum size of a frame, as on the broker.
	maxFrameSize = 16 << 20
	// headerLengthBits is the number of bits of the length in the header's length word. The other bits
	// contain the serialisation of the header.
	headerLengthBits = 24
	// The serialisations of a header: JSON, and RocketMQ's binary form.
	serializationJSON   = 0
	serializationBinary = 1
)

// Language and version of this implementation. Clients need a version in the answer to a heartbeat.
const (
	Language = "GO"
	Version  = 317
)

// ErrFrame is wrapped by errors about invalid frames.
var ErrFrame = message.DeclareError("broker.frame.v2", "malformed frame")

// Command is a request or an answer.
type Command struct {
	Code     int    `json:"code"`
	Language string `json:"language"`
	Version  int    `json:"version"`
	// Opaque is the number that connects an answer with its request.
	Opaque int32  `json:"opaque"`
	Flag   int    `json:"flag"`
	Remark string `json:"remark,omitempty"`
	// Fields contains the parameters. On the wire all values are strings, including numbers;
	// clients refuse other types.
	Fields map[string]string `json:"extFields,omitempty"`
	Body   []byte            `json:"-"`
	// Binary selects the binary form of the header. Brokers with ROCKETMQ_SERIALIZE_TYPE=ROCKETMQ
	// in their environment answer in it. All brokers accept both forms.
	Binary bool `json:"-"`
}

// IsResponse reports whether the command is an answer.
func (c *Command) IsResponse() bool { return c.Flag&FlagResponse != 0 }

// IsOneWay reports whether the command is a request that expects no answer.
func (c *Command) IsOneWay() bool { return c.Flag&FlagOneWay != 0 }

// Number returns the value of a numeric field, or zero if it is missing or invalid.
func (c *Command) Number(field string) int64 {
	n, _ := strconv.ParseInt(c.Fields[field], 10, 64)
	return n
}

// SetNumber sets a numeric field.
func (c *Command) SetNumber(field string, n int64) { c.Fields[field] = strconv.FormatInt(n, 10) }

// Encode returns the encoded frame of a command, including its length.
func (c *Command) Encode() ([]byte, error) {
	header, serial, err := c.encodeHeader()
	if err != nil {
		return nil, fmt.Errorf("failed to encode the header of command %d: %w", c.Code, err)
	}
	if len(header) >= 1<<headerLengthBits {
		return nil, fmt.Errorf("the header of command %d is too large: %d bytes", c.Code, len(header))
	}
	frame := make([]byte, 0, 8+len(header)+len(c.Body))
	frame = binary.BigEndian.AppendUint32(frame, uint32(4+len(header)+len(c.Body)))
	frame = binary.BigEndian.AppendUint32(frame, serial<<headerLengthBits|uint32(len(header)))
	frame = append(frame, header...)
	return append(frame, c.Body...), nil
}

func (c *Command) encodeHeader() (header []byte, serial uint32, err error) {
	if c.Binary {
		return c.binaryHeader(), serializationBinary, nil
	}
	header, err = json.Marshal(c)
	return header, serializationJSON, err
}

// ReadCommand reads the next frame. It returns io.EOF only if the stream ends between two frames.
func ReadCommand(r io.Reader) (*Command, error) {
	var length [4]byte
	if _, err := io.ReadFull(r, length[:]); err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint32(length[:])
	if n < 4 || n > maxFrameSize {
		return nil, textFrameLength.NewError(ErrFrame, n)
	}
	frame := make([]byte, n)
	if _, err := io.ReadFull(r, frame); err != nil {
		return nil, message.Because.NewError(ErrFrame, err)
	}
	return decode(frame)
}

// decode parses a frame without its length. The command's body refers to the memory of frame.
func decode(frame []byte) (*Command, error) {
	if len(frame) < 4 {
		return nil, textFrameShort.NewError(ErrFrame, len(frame))
	}
	word := binary.BigEndian.Uint32(frame)
	serial, n := word>>headerLengthBits, int(word&(1<<headerLengthBits-1))
	if n > len(frame)-4 {
		return nil, textHeaderLength.NewError(ErrFrame, n, len(frame)-4)
	}
	c := &Command{}
	var err error
	switch serial {
	case serializationJSON:
		err = c.readJSONHeader(frame[4 : 4+n])
	case serializationBinary:
		err = c.readBinaryHeader(frame[4 : 4+n])
	default:
		err = textSerialization.NewError(serial, serializationJSON, serializationBinary)
	}
	if err != nil {
		return nil, textHeaderUnparsed.NewError(ErrFrame, err)
	}
	c.Body = frame[4+n:]
	return c, nil
}
