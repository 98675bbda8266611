package crossings

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"

	"github.com/bluegreen-go/bluegreen/internal/input/text"
)

// errProtobuf means that a file contains OTLP as protobuf.
var errProtobuf = errors.New("the input is protobuf, not JSON: set format: json in the Collector's file exporter")

var zstdMagic = []byte{0x28, 0xb5, 0x2f, 0xfd}

const (
	lengthPrefixBytes = 4    // length of a record, big endian
	resourceSpansTag  = 0x0a // first byte of an export request in protobuf
	maxZstdWindow     = 128 << 20
)

func readZstd(r io.Reader, each func(Span)) error {
	plain, err := zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxZstdWindow))
	if err != nil {
		return fmt.Errorf("zstd: %w", err)
	}
	defer plain.Close()
	return ReadJSON(text.NewReader(plain), each)
}

// recordReader reads the content of records that begin with their length. The Collector's file
// exporter writes this format if it compresses; each record is a zstd frame.
type recordReader struct {
	input     io.Reader
	bytesLeft uint32 // remaining bytes of the current record
}

// Read implements [io.Reader].
func (r *recordReader) Read(p []byte) (int, error) {
	for r.bytesLeft == 0 {
		var length [lengthPrefixBytes]byte
		if _, err := io.ReadFull(r.input, length[:]); err != nil {
			return 0, err
		}
		r.bytesLeft = binary.BigEndian.Uint32(length[:])
	}
	n, err := r.input.Read(p[:min(len(p), int(r.bytesLeft))])
	r.bytesLeft -= uint32(n)
	if errors.Is(err, io.EOF) && r.bytesLeft > 0 {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}
