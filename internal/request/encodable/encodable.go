// Package encodable finds replies that protobuf refuses, such as those with invalid UTF-8 in a string. grpc-go and
// dubbo-go encode a reply after the last middleware, and tell no middleware if that fails. The check encodes the reply
// once more, so the adapters use it only during a release, and only if no caller with the SDK counts the failure.
package encodable

import (
	"sync"

	"google.golang.org/protobuf/proto"
)

// maxPooledBytes keeps one large reply from holding its memory.
const maxPooledBytes = 1 << 20

var buffers = sync.Pool{New: func() any { return new([]byte) }}

// Check returns the error with which protobuf refuses a reply. It returns nil for a value that is no protobuf message.
func Check(reply any) error {
	message, ok := reply.(proto.Message)
	if !ok {
		return nil
	}
	buffer := buffers.Get().(*[]byte)
	defer buffers.Put(buffer)
	encoded, err := proto.MarshalOptions{}.MarshalAppend((*buffer)[:0], message)
	if cap(encoded) <= maxPooledBytes {
		*buffer = encoded
	}
	return err
}
