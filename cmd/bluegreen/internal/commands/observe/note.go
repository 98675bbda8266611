package observe

import (
	"fmt"

	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message/reader"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// describePublish returns the note of the last publish in plain words. The stored notes cannot change, because the
// commands of 0.10.0 read them.
func describePublish(ch *sdk.Channel) string {
	step, reason := reader.SplitNote(ch.Publish.Note)
	if reason != "" {
		reason = ": " + reason
	}
	switch {
	case store.IsShareStep(step):
		return fmt.Sprintf("give blue %s and green %s%s", ramp.Percent(ch.Share, sdk.Blue), ramp.Percent(ch.Share, sdk.Green), reason)
	case store.IsProbeStep(step):
		return "ask the processes for new reports" + reason
	}
	return ch.Publish.Note
}
