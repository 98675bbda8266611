package buildid

import (
	"runtime"
	"strings"
	"testing"
)

func TestReadFindsTheHashOfTheContent(t *testing.T) {
	const id = "aaaaaaaaaaaaaaaaaaaa/bbbbbbbbbbbbbbbbbbbb/cccccccccccccccccccc/0123456789_-dddddddd"
	for name, file := range map[string]string{
		"ELF":    "\x7fELF\x04\x00\x00\x00Go\x00\x00" + id + "\x00",
		"Mach-O": "\xcf\xfa\xed\xfe\xff Go build ID: \"" + id + "\"\n \xff",
	} {
		if got, err := read(strings.NewReader(file)); got != "0123456789_-" || err != nil {
			t.Errorf("%s: got %q, %v; want the start of the last part", name, got, err)
		}
	}
}

func TestProgramsWithoutABuildIDDifferInTheirLastByte(t *testing.T) {
	body := "Go\x00\x00redacted" + strings.Repeat("x", 2*headBytes)
	ids := make([]string, 3)
	for i, end := range []string{"1", "1", "2"} {
		ids[i], _ = read(strings.NewReader(body + end))
	}
	if ids[0] != ids[1] || ids[0] == ids[2] {
		t.Errorf("got %q, want only the first two to be equal", ids)
	}
}

func TestOwnFindsTheIDThatTheLinkerHasWritten(t *testing.T) {
	platform, id, _ := strings.Cut(Own(), " ")
	if platform != runtime.GOOS+"/"+runtime.GOARCH || len(id) != 12 || strings.HasPrefix(id, "crc-") {
		t.Errorf("got %q, want the platform and a build ID", Own())
	}
}
