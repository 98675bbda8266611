package pullloop

import (
	"bytes"
	"compress/zlib"
	"io"
	"sync"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// Bits of a message's system flag that name the compression. Other values mean zlib.
const (
	compressionMask = 7 << 8
	compressionLZ4  = 1 << 8
	compressionZSTD = 2 << 8
)

// maxBodyBytes limits a decompressed body. Producers limit bodies to 4 MiB by default.
const maxBodyBytes = 256 << 20

// zstdDecoder starts no goroutines, because it decodes only whole bodies.
var zstdDecoder = sync.OnceValues(func() (*zstd.Decoder, error) { return zstd.NewReader(nil, zstd.WithDecoderMaxMemory(maxBodyBytes)) })

// decompress returns the plain form of a body. As the client does, it returns an invalid body unchanged.
func decompress(body []byte, sysFlag int32) []byte {
	plain, err := decodeBody(body, sysFlag&compressionMask)
	if err != nil || len(plain) == 0 && sysFlag&compressionMask == compressionLZ4 || len(plain) > maxBodyBytes { // LZ4 has no error for a short header
		return body
	}
	return plain
}

func decodeBody(body []byte, compression int32) (_ []byte, err error) {
	var r io.Reader
	switch compression {
	case compressionZSTD:
		d, err := zstdDecoder()
		if err != nil {
			return nil, err
		}
		return d.DecodeAll(body, nil)
	case compressionLZ4:
		r = lz4.NewReader(bytes.NewReader(body))
	default:
		if r, err = zlib.NewReader(bytes.NewReader(body)); err != nil {
			return nil, err
		}
	}
	return io.ReadAll(io.LimitReader(r, maxBodyBytes+1))
}
