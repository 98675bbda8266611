package run

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestDeadLettersOutliveTheirProcesses(t *testing.T) {
	report := func(version, release string, n int) sdk.Report {
		section := fmt.Appendf(nil, `{"group":"stock","release":%q,"deadLetters":%d}`, release, n)
		return sdk.Report{Identity: sdk.Identity{Service: "order", Version: version}, Sections: map[string][]json.RawMessage{inventory.GroupStateSection: {section}}}
	}
	rec := &Record{Channel: "shop", plan: &plan.Plan{}}
	for _, reports := range [][]sdk.Report{{report("v1", "r", 2)}, {report("v1", "r", 3), report("v1", "r", 4), report("v1", "earlier", 50)}, {report("v2", "r", 1)}} {
		rec.Facts.DeadLetters = mergeDeadLetters(rec.Facts.DeadLetters, &sdk.Channel{Services: []string{"order"}}, "r", reports)
	}
	if got, want := rec.DeadLetterText(), "at least 8 in group stock; "; !strings.HasPrefix(got, want) {
		t.Errorf("got %q, want it to begin with %q", got, want)
	}
}
