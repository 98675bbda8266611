package text

import (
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
	const advice = " is not text in UTF-8: save the file as plain text in UTF-8"
	plain := "first: blue\n"
	bare := encoded(unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewEncoder().String(plain))
	for _, tt := range []struct{ name, raw, want string }{
		{"UTF-8", sample, sample},
		{"UTF-8 with a mark", "\ufeff" + sample, sample},
		{"UTF-16", encoded(little.NewEncoder().String(sample)), sample},
		{"UTF-16, big-endian", encoded(big.NewEncoder().String(sample)), sample},
		{"UTF-16 without a mark", bare, "error: line 1" + advice},
		{"empty", "", ""},
		{"lines of an old Mac", "a\rb\r", "error: the lines end in CR alone: save the file with the line ends LF or CRLF"},
		{"one line that a shell has cut from CRLF", "a\r", "a\r"},
		{"GBK", encoded(simplifiedchinese.GBK.NewEncoder().String("a: b\nfirst: blue # 先发布蓝\n")), "error: line 2" + advice},
		{"GBK behind a mark and many lines", "\ufeff" + strings.Repeat("a: b\n", 9999) + "\xcf\xc8", "error: line 10000" + advice},
		{"Windows-1252", encoded(charmap.Windows1252.NewEncoder().String("note: é\n")), "error: line 1" + advice},
		{"gzip", "\x1f\x8b\x08\x00", "error: line 1" + advice},
		{"a workbook", "\xd0\xcf\x11\xe0\xa1", "error: line 1" + advice},
		{"binary", "ab\n\x00\x01\x02\ncd", "error: line 2" + advice},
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
	if err := os.WriteFile(name, []byte("PK\x03\x04\x14\x00"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := ReadFile(name, MaxDataFileSize); err == nil || !strings.HasPrefix(err.Error(), name+": line 1 is not text") {
		t.Errorf("an archive: %v", err)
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
