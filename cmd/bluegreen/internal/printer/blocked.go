package printer

import (
	"cmp"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
)

// WriteBlocked writes what the runner waits for. A wait that has lasted for some time also gets its remedies.
func WriteBlocked(out io.Writer, channel string, b timeline.Blocked, isVerbose bool) {
	lines := b.BriefLines()
	if isVerbose {
		lines = b.Lines()
	}
	for _, line := range lines {
		WriteFact(out, "waits for", line)
	}
	if time.Since(b.Since) < explanationDelay {
		return
	}
	for i, p := range b.Processes {
		if !slices.ContainsFunc(b.Processes[:i], func(earlier fleet.Blocker) bool { return earlier.Kind == p.Kind }) {
			WriteFact(out, "remedy", remedyFor(channel, p))
		}
	}
}

func remedyFor(channel string, b fleet.Blocker) string {
	remedy := cmp.Or(remedies[b.Kind], `"bluegreen get CHANNEL" shows the details`)
	return strings.NewReplacer("CHANNEL", channel, "BOOT", b.Boot).Replace(remedy)
}
