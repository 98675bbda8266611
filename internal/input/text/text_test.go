package text

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

func TestDecode(t *testing.T) {
	const sample = "first: blue # 先发布蓝\nnote: é\n"
	little, big := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), unicode.UTF16(unicode.BigEndian, unicode.UseBOM)
	encoded := func(text string, err error) string {
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	plain := "first: blue\n"
	bare := encoded(unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewEncoder().String(plain))
	for _, tt := range []struct{ name, raw, want string }{
		{"UTF-8", sample, sample},
		{"UTF-8 with a mark", "\ufeff" + sample, sample},
		{"UTF-16", encoded(little.NewEncoder().String(sample)), sample},
		{"UTF-16, big-endian", encoded(big.NewEncoder().String(sample)), sample},
		{"UTF-16 without a mark", bare, plain},
		{"empty", "", ""},
		{"lines of an old Mac", "a\rb\r", "a\nb\n"},
		{"GBK", encoded(simplifiedchinese.GBK.NewEncoder().String("a: b\nfirst: blue # 先发布蓝\n")), `error: line 2 is not UTF-8 but seems to be GBK ("first: blue # 先发布蓝"): save the file as UTF-8`},
		{"Windows-1252", encoded(charmap.Windows1252.NewEncoder().String("note: é\n")), "error: line 1 is not UTF-8, and its encoding is unknown: save the file as UTF-8"},
		{"gzip", "\x1f\x8b\x08\x00", "error: the file is compressed by gzip, not text: decompress the file first, for example with gunzip"},
		{"a workbook", "\xd0\xcf\x11\xe0\xa1", "error: the file is an Excel workbook (xls or password-protected), not text: " + saveAsCSVAdvice},
		{"binary", "ab\x00\x01\x02cd", "error: the file is binary, not text: want a text file"},
	} {
		got, err := Decode([]byte(tt.raw))
		if err != nil {
			got = "error: " + err.Error()
		}
		if got != tt.want {
			t.Errorf("%s: got %s, want %s", tt.name, got, tt.want)
		}
	}
}

func TestFile(t *testing.T) {
	name := filepath.Join(t.TempDir(), "plan.yaml")
	if err := os.WriteFile(name, []byte("\ufefffirst: blue\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := ReadFile(name, MaxDataFileSize); got != "first: blue\n" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
	if _, err := ReadFile(name+"x", MaxDataFileSize); !os.IsNotExist(err) {
		t.Errorf("a file that does not exist: %v", err)
	}
	if err := os.WriteFile(name, []byte("PK\x03\x04"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := ReadFile(name, MaxDataFileSize); err == nil || !strings.HasPrefix(err.Error(), name+": the file is a zip archive") {
		t.Errorf("an archive: %v", err)
	}
}

func TestReader(t *testing.T) {
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String("{}\n")
	if err != nil {
		t.Fatal(err)
	}
	for _, raw := range []string{"{}\n", "\ufeff{}\n", wide} {
		if got, err := io.ReadAll(NewReader(strings.NewReader(raw))); string(got) != "{}\n" || err != nil {
			t.Errorf("%q: got %q, %v", raw, got, err)
		}
	}
	if got, err := io.ReadAll(NewReader(strings.NewReader("\x1f\x8b\x08\xff"))); string(got) != "\x1f\x8b\x08\xff" || err != nil {
		t.Errorf("compressed: got %q, %v", got, err)
	}
	if _, err := io.ReadAll(NewReader(strings.NewReader("{}\n\xcf\xc8\n"))); !errors.Is(err, errNotUTF8) {
		t.Errorf("GBK: got %v, want %v", err, errNotUTF8)
	}
}

func TestFileLimit(t *testing.T) {
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String("12345678")
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(t.TempDir(), "file")
	for content, fits := range map[string]bool{"12345678": true, wide: true, "123456789": false, strings.Repeat("\x00", 100): false} {
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := ReadFile(name, 8); (err == nil) != fits || !fits && !strings.HasSuffix(err.Error(), "larger than the limit of 8 bytes") {
			t.Errorf("%q: got %v, want that it fits: %v", content, err, fits)
		}
	}
}
