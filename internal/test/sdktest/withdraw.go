package sdktest

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Withdraw publishes the first step of an abort of the client's colour, with a deadline after limit, and
// waits until the client has it. The source of the client must be an [sdk.MemorySource].
func Withdraw(t testing.TB, client *sdk.Client, limit time.Duration) {
	t.Helper()
	id, now := client.Identity(), time.Now()
	ch := client.Rules().ActiveChannel(id.Service).Clone()
	ch.Revision++
	ch.Share, ch.Stage = sdk.Both(1).With(id.Color, 0), sdk.Both(sdk.Full).With(id.Color, sdk.Registered)
	ch.Drains = ch.Drains.With(id.Color, sdk.Drain{Since: now, Deadline: now.Add(limit)})
	doc, err := ch.Document()
	source, ok := client.Source().(*sdk.MemorySource)
	if err != nil || !ok {
		t.Fatalf("cannot publish to a %T: %v", client.Source(), err)
	}
	source.Put(sdk.ChannelDataID(ch.Name), doc)
	client.WaitFor(t.Context(), ch.Name, ch.Revision)
}
