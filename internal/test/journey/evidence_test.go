package journey

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

func TestEvidenceFindsHarm(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	line := func(event script.Event, version string) script.Line {
		return script.Line{Event: event, Work: 1, Version: version, At: at(1)}
	}
	runs := func(ids ...int64) (lines []script.Line) {
		for _, id := range ids {
			lines = append(lines, script.Line{Event: script.Ran, Work: id})
		}
		return lines
	}
	served := func(path string, err error) []request { return []request{{1, at(5), at(6), path, err}} }
	sent, handled, spoiled := line(script.Sent, Old), line(script.Handled, Old), []script.Line{line(script.Spoiled, New)}
	crossed := []script.Line{sent, line(script.Handled, New)}
	const none = "<nil>"
	for name, c := range map[string]struct {
		evidence
		want string
	}{
		"one version":             {evidence{requests: served("gateway/v1 a/v2 b/v2", nil)}, none},
		"two versions":            {evidence{requests: served("a/v1 b/v2", nil), ledger: spoiled}, "1 requests"},
		"failure":                 {evidence{requests: served("", io.EOF)}, "1 requests"},
		"failure on bad code":     {evidence{requests: served("", io.EOF), ledger: spoiled}, none},
		"failure on dead code":    {evidence{requests: served("", io.EOF), deadFrom: at(1), deadUntil: at(9)}, none},
		"failure after dead code": {evidence{requests: served("", io.EOF), deadFrom: at(1), deadUntil: at(4)}, "1 requests"},
		"handled message":         {evidence{ledger: []script.Line{sent, handled}}, none},
		"lost message":            {evidence{ledger: append(spoiled, sent)}, "not handled"},
		"repeated message":        {evidence{ledger: []script.Line{sent, handled, handled}}, "handled 2 times"},
		"message to other code":   {evidence{requests: served("a/v1", nil), ledger: crossed}, "from v1 to v2"},
		"backlog of a drain":      {evidence{requests: served("a/v2", nil), ledger: crossed}, none},
		"all runs":                {evidence{ledger: runs(1, 2, 3, 4, 5, 6)}, none},
		"missing run":             {evidence{ledger: runs(1, 2, 3, 4, 6)}, "1 runs are missing"},
		"repeated run":            {evidence{ledger: runs(1, 1)}, "ran 2 times"},
	} {
		if got := fmt.Sprint(errors.Join(c.violations(), c.unfinished())); !strings.Contains(got, c.want) || c.want == none && got != none {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
