// Package text reads text files as common programs save them: in UTF-8, with or without a byte
// order mark, or in UTF-16, as Windows and Excel write it. It rejects other encodings and binary
// files; the error names the detected format.
package text

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/simplifiedchinese"
	utf "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// EncodingError means that the encoding of a text is unknown.
type EncodingError struct {
	Line           int    // 1-based; the first line that is not UTF-8
	LikelyEncoding string // probable encoding, such as GBK
	DecodedText    string // the whole text in the probable encoding; empty if there is no guess
	decodedLine    string // the line in the probable encoding
}

func (e *EncodingError) Error() string {
	if e.LikelyEncoding == "" {
		return fmt.Sprintf("line %d is not UTF-8, and its encoding is unknown: save the file as UTF-8", e.Line)
	}
	return fmt.Sprintf("line %d is not UTF-8 but seems to be %s (%q): save the file as UTF-8", e.Line, e.LikelyEncoding, e.decodedLine)
}

// BinaryError means that a file is not a text file.
type BinaryError struct {
	Kind   string // kind of file, with an article
	Remedy string // how to fix it
}

func (e *BinaryError) Error() string { return "the file is " + e.Kind + ", not text: " + e.Remedy }

// binaryFileSignatures contains the first bytes of binary files that are often used in place of a text file.
var binaryFileSignatures = []struct {
	magic string
	is    BinaryError
}{
	{"\xd0\xcf\x11\xe0", BinaryError{"an Excel workbook (xls or password-protected)", saveAsCSVAdvice}},
	{"\x1f\x8b", BinaryError{"compressed by gzip", "decompress the file first, for example with gunzip"}},
	{"\x28\xb5\x2f\xfd", BinaryError{"compressed by zstd", "decompress the file first, for example with zstd -d"}},
	{"%PDF", BinaryError{"a PDF", "copy the text into a plain text file"}},
}

const saveAsCSVAdvice = "in Excel, choose Save As and CSV UTF-8"

const zipMagic = "PK\x03\x04"

// IsWorkbook reports whether a file is an Excel workbook in the format xlsx.
func IsWorkbook(raw []byte) bool {
	return bytes.HasPrefix(raw, []byte(zipMagic)) && bytes.Contains(raw, []byte("xl/"))
}

func detectBinaryFormat(raw []byte) *BinaryError {
	if IsWorkbook(raw) {
		return &BinaryError{"an Excel workbook (xlsx)", saveAsCSVAdvice}
	}
	if bytes.HasPrefix(raw, []byte(zipMagic)) {
		return &BinaryError{"a zip archive", "extract the archive first"}
	}
	for i := range binaryFileSignatures {
		if bytes.HasPrefix(raw, []byte(binaryFileSignatures[i].magic)) {
			return &binaryFileSignatures[i].is
		}
	}
	return nil
}

// Decode returns the text of a file, without a byte order mark. The error is a [*BinaryError] or
// an [*EncodingError].
func Decode(raw []byte) (string, error) {
	if kind := detectBinaryFormat(raw); kind != nil {
		return "", kind
	}
	if e := detectUTF16(raw); e != nil {
		decoded, err := e.NewDecoder().Bytes(raw)
		return strings.TrimPrefix(string(decoded), "\ufeff"), err
	}
	raw = bytes.TrimPrefix(raw, []byte("\xef\xbb\xbf"))
	switch {
	case bytes.IndexByte(raw, 0) >= 0:
		return "", &BinaryError{"binary", "want a text file"}
	case utf8.Valid(raw) && bytes.IndexByte(raw, '\n') < 0: // line endings of older spreadsheets on a Mac
		return strings.ReplaceAll(string(raw), "\r", "\n"), nil
	case utf8.Valid(raw):
		return string(raw), nil
	}
	return "", newEncodingError(raw)
}

// detectUTF16 detects UTF-16 by its byte order mark, or by zeros in every other byte.
func detectUTF16(raw []byte) encoding.Encoding {
	switch {
	case bytes.HasPrefix(raw, []byte{0xff, 0xfe}):
		return utf.UTF16(utf.LittleEndian, utf.UseBOM)
	case bytes.HasPrefix(raw, []byte{0xfe, 0xff}):
		return utf.UTF16(utf.BigEndian, utf.UseBOM)
	case len(raw) < 4 || len(raw)%2 != 0 && raw[len(raw)-1] != '\n':
		return nil
	case raw[0] != 0 && raw[1] == 0 && raw[2] != 0 && raw[3] == 0:
		return utf.UTF16(utf.LittleEndian, utf.IgnoreBOM)
	case raw[0] == 0 && raw[1] != 0 && raw[2] == 0 && raw[3] != 0:
		return utf.UTF16(utf.BigEndian, utf.IgnoreBOM)
	}
	return nil
}

// newEncodingError returns an error with the probable encoding. It suggests GBK if the text is valid GBK,
// because few other texts are.
func newEncodingError(raw []byte) error {
	e, bad := &EncodingError{}, []byte(nil)
	for line := range bytes.Lines(raw) {
		e.Line++
		if !utf8.Valid(line) {
			bad = bytes.TrimSpace(line)
			break
		}
	}
	decoded, err := simplifiedchinese.GB18030.NewDecoder().Bytes(raw)
	if err != nil || strings.ContainsFunc(string(decoded), func(r rune) bool { return r == utf8.RuneError || !unicode.IsGraphic(r) && !unicode.IsSpace(r) }) {
		return e
	}
	e.LikelyEncoding, e.DecodedText = "GBK", string(decoded)
	shown, _ := simplifiedchinese.GB18030.NewDecoder().Bytes(bad) // cannot fail: the whole text was decoded before
	e.decodedLine = string([]rune(string(shown))[:min(40, utf8.RuneCount(shown))])
	return e
}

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

// NewReader decodes a stream in UTF-8 or UTF-16, which it detects by the byte order mark. Other
// encodings cause an error. Compressed streams are returned unchanged.
func NewReader(r io.Reader) io.Reader {
	ahead := bufio.NewReader(r)
	if first, _ := ahead.Peek(4); detectBinaryFormat(first) != nil {
		return ahead
	}
	return utf8ErrorReader{transform.NewReader(ahead, utf.BOMOverride(encoding.UTF8Validator))}
}

var errNotUTF8 = errors.New("the text is not UTF-8: save the file as UTF-8")

// utf8ErrorReader is a reader that returns an error with instructions if the text is not UTF-8.
type utf8ErrorReader struct{ io.Reader }

func (r utf8ErrorReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if errors.Is(err, encoding.ErrInvalidUTF8) {
		err = errNotUTF8
	}
	return n, err
}
