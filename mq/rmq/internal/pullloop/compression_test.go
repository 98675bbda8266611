package pullloop

import (
	"bytes"
	"compress/zlib"
	"errors"
	"io"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

func TestDecompress(t *testing.T) {
	want := bytes.Repeat([]byte("order "), 1000)
	for flag, newWriter := range map[int32]func(io.Writer) io.WriteCloser{
		0:      func(w io.Writer) io.WriteCloser { return zlib.NewWriter(w) },
		3 << 8: func(w io.Writer) io.WriteCloser { return zlib.NewWriter(w) },
		1 << 8: func(w io.Writer) io.WriteCloser { return lz4.NewWriter(w) },
		2 << 8: func(w io.Writer) io.WriteCloser { z, _ := zstd.NewWriter(w); return z },
	} {
		var packed bytes.Buffer
		w := newWriter(&packed)
		if _, err := w.Write(want); errors.Join(err, w.Close()) != nil {
			t.Fatal("cannot compress", err)
		}
		if got := decompress(packed.Bytes(), flag|1); !bytes.Equal(got, want) {
			t.Errorf("flag %#x: got %d bytes, want %d", flag, len(got), len(want))
		}
		for _, invalid := range []string{"x", "not compressed"} {
			if got := decompress([]byte(invalid), flag|1); string(got) != invalid {
				t.Errorf("flag %#x: got %q, want %q", flag, got, invalid)
			}
		}
	}
}
