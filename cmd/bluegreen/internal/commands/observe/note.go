package observe

import (
	"fmt"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// describePublish returns the note of the last publish in plain words. The stored notes cannot change, because
// earlier commands read them.
func describePublish(ch *sdk.Channel) string {
	note := ch.Publish.Note
	if rest, ok := strings.CutPrefix(note, fmt.Sprintf("share %d:%d", ch.Share.Blue, ch.Share.Green)); ok {
		return fmt.Sprintf("give blue %s and green %s%s", ramp.Percent(ch.Share, sdk.Blue), ramp.Percent(ch.Share, sdk.Green), rest)
	}
	if probe, ok := strings.CutPrefix(note, "probe: "); ok {
		_, reason, _ := strings.Cut(probe, ": ")
		return strings.TrimSuffix("ask the processes for new reports: "+reason, ": ")
	}
	return note
}
