package text

import (
	"bytes"
	"fmt"
	"io"
	"os"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// Limits of files, in bytes.
const (
	MaxDataFileSize     = 128 << 20 // for data, such as a list of IDs
	MaxSettingsFileSize = 1 << 20   // for keys, tokens and similar small files
)

// ReadBytes reads a file of at most limit bytes, or the standard input for "-".
func ReadBytes(name string, limit int64) ([]byte, error) { return readLimited(name, limit, limit) }

// readLimited reads at most the given number of bytes. If there are more, the error names the limit.
func readLimited(name string, most, limit int64) ([]byte, error) {
	in := os.Stdin
	if name != "-" {
		file, err := os.Open(name)
		if err != nil {
			return nil, err
		}
		defer func() { _ = file.Close() }() // the file was only read
		in = file
	}
	var raw bytes.Buffer
	if info, err := in.Stat(); err == nil && info.Mode().IsRegular() {
		if info.Size() > most {
			return nil, newTooLargeError(name, limit)
		}
		raw.Grow(int(info.Size()) + bytes.MinRead)
	}
	if n, err := raw.ReadFrom(io.LimitReader(in, most+1)); err != nil {
		return nil, err
	} else if n > most {
		return nil, newTooLargeError(name, limit)
	}
	return raw.Bytes(), nil
}

func newTooLargeError(name string, limit int64) error {
	return fmt.Errorf("%s: the file is larger than the limit of %s", name, value.Size(limit))
}

// ReadFile reads a text file, or the standard input for "-". limit is the maximum size of the text in
// UTF-8, in bytes. Errors contain the name of the file.
func ReadFile(name string, limit int64) (string, error) {
	raw, err := readLimited(name, 2*limit+2, limit) // UTF-16 has up to twice the size, and a byte order mark
	if err != nil {
		return "", err
	}
	decoded, err := Decode(raw)
	if err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}
	if int64(len(decoded)) > limit {
		return "", newTooLargeError(name, limit)
	}
	return decoded, nil
}
