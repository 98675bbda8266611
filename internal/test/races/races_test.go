package races

import (
	"io"
	"strings"
	"testing"
)

func stackOf(functions ...string) string {
	const position = "()\n      /src/file.go:1 +0x1\n"
	return "  " + strings.Join(functions, position+"  ") + position + "\n"
}

func TestRaceIsOursIfWeMakeEitherAccess(t *testing.T) {
	const library, own = "example.com/lib.(*Client).Send", ownModule + "/rpc.call"
	for name, c := range map[string]struct {
		read, write string
		want        int
	}{
		"we only call the library":      {stackOf(library, own), stackOf("runtime.mapassign", library), 0},
		"the library prints its client": {stackOf("reflect.maplen", "fmt.Sprintf", library), stackOf("runtime.mapassign", library, own), 0},
		"we write atomically":           {stackOf(library), stackOf("sync/atomic.StoreInt32", own), 0},
		"the library writes atomically": {stackOf(own), stackOf("sync/atomic.StoreInt32", library), 1},
		"we read":                       {stackOf(own, library), stackOf(library), 1},
		"we write through the runtime":  {stackOf(library), stackOf("runtime.mapassign", own), 1},
		"the stacks name no module":     {stackOf("runtime.mapaccess1"), stackOf("runtime.mapassign"), 1},
	} {
		report := "WARNING: DATA RACE\nRead at 0x1 by goroutine 7:\n" + c.read + "Previous write at 0x1 by main goroutine:\n" + c.write +
			"Goroutine 7 (running) created at:\n" + stackOf(own)
		if got := Print(io.Discard, report+report); got != c.want {
			t.Errorf("%s: got %d races of this module, want %d", name, got, c.want)
		}
	}
}
