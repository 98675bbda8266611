package notify

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
)

func TestChatsGetOnlyWholeExamples(t *testing.T) {
	for linkBytes, want := range map[int]int{60: 3, 590: 1} {
		example := "12:00:00 UTC, order/blue on h1 (pid 7), trace a1 https://" + strings.Repeat("x", linkBytes)
		m := Message{Event: plan.AbortBegun, Status: statusAborting, Why: strings.Repeat("y", 500), Cause: "order @all", Examples: strings.Repeat(example+"\n", 3)}
		for format, c := range chatServices {
			got := c.formatText(m, english)
			if len(got) > maxTextBytes || !strings.Contains(got, "Cause: order ＠all\n") || strings.Count(got, "Example: "+example+"\n") != want {
				t.Errorf("%s: got %d bytes, want the cause and %d examples:\n%s", format, len(got), want, got)
			}
		}
	}
}
