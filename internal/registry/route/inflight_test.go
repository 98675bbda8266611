package route

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// newBlueCall returns a call that has opened its own request. The request was decided blue.
func newBlueCall(t *testing.T) (c *Call, blue func() int64) {
	t.Helper()
	source, err := sdk.NewMemorySource(&sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "checkout", Revision: 7, State: sdk.Active, Services: []string{"order"},
		Share: sdk.Both(1), Stage: sdk.Both(sdk.Full),
	})
	if err != nil {
		t.Fatal(err)
	}
	client := sdktest.NewClient(t, sdk.Identity{Service: "gateway"}, source)
	if err := client.WaitLoaded(t.Context()); err != nil {
		t.Fatal(err)
	}
	tracer := tracing.New(client)
	ctx, trail := tracer.Receive(t.Context(), "#4711~checkout:b:7", true)
	c = new(Starter).Start(ctx, tracer, trail)
	return c, func() int64 { return client.State().Channels[0].InFlight.Blue }
}

// Work that continues after a call counts as in flight until it is over, whatever the order of
// events.
func TestWorkThatOutlivesCallCountsAsInFlight(t *testing.T) {
	const limit = 15 * time.Second
	for _, test := range []struct {
		name   string
		during func(c *Call) // before the call ends
		after  func(c *Call) // after the call has ended
		waits  time.Duration
		want   [3]int64 // in flight after the end of the call, after the function after, and after the waiting time
	}{
		{"nothing", func(*Call) {}, func(*Call) {}, 0, [3]int64{0, 0, 0}},
		{"a reply", func(c *Call) { c.AwaitReply(limit) }, (*Call).Replied, 0, [3]int64{1, 0, 0}},
		{"an early reply", func(c *Call) { c.Replied(); c.AwaitReply(limit) }, func(*Call) {}, 0, [3]int64{0, 0, 0}},
		{"two replies", func(c *Call) { c.AwaitReply(limit) }, func(c *Call) { c.Replied(); c.Replied() }, 0, [3]int64{1, 0, 0}},
		{"no reply yet", func(c *Call) { c.AwaitReply(limit) }, func(*Call) {}, limit - 1, [3]int64{1, 1, 1}},
		{"no reply", func(c *Call) { c.AwaitReply(limit) }, func(*Call) {}, limit + 1, [3]int64{1, 1, 0}},
		{"a reply after the limit", func(c *Call) { c.AwaitReply(limit) }, func(c *Call) { time.Sleep(limit + 1); c.Replied() }, 0, [3]int64{1, 0, 0}},
		{"a further attempt", func(c *Call) { c.Await(limit) }, func(c *Call) { c.Attempt()() }, 0, [3]int64{1, 0, 0}},
		{"a further attempt at work", func(c *Call) { c.Await(limit) }, func(c *Call) { c.Attempt() }, limit + 1, [3]int64{1, 1, 1}},
		{"a further attempt that waits again", func(c *Call) { c.Await(limit) }, func(c *Call) { done := c.Attempt(); c.Await(limit); done() }, limit - 1, [3]int64{1, 1, 1}},
		{"no further attempt", func(c *Call) { c.Await(limit) }, func(*Call) {}, limit + 1, [3]int64{1, 1, 0}},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, blue := newBlueCall(t)
				if got := blue(); got != 1 {
					t.Fatalf("%d in flight during the call, want 1", got)
				}
				test.during(c)
				c.End()
				got := [3]int64{0: blue()}
				test.after(c)
				got[1] = blue()
				time.Sleep(test.waits)
				synctest.Wait()
				got[2] = blue()
				if got != test.want {
					t.Errorf("in flight: %d, want %d", got, test.want)
				}
			})
		})
	}
}

// The number of remembered channels is limited, because their names come from other processes. For
// each revision of a channel, one call waits.
func TestAwaitedChannelsAreLimited(t *testing.T) {
	var s Starter
	for i := range 100 * maxAwaitedChannels {
		channel := "channel-" + strconv.Itoa(i)
		for revision := range int64(3) {
			if !s.claimRefreshWait(channel, revision+1) {
				t.Fatalf("nobody waits for revision %d of %s", revision+1, channel)
			}
			if s.claimRefreshWait(channel, revision+1) || s.claimRefreshWait(channel, revision) {
				t.Fatalf("two wait for revision %d of %s", revision+1, channel)
			}
		}
		if len(s.awaitedRevisions) > maxAwaitedChannels {
			t.Fatalf("%d channels remembered, want at most %d", len(s.awaitedRevisions), maxAwaitedChannels)
		}
	}
}

// When the memory is full, a known channel stays known.
func TestKnownChannelIsKeptWhenLimitIsReached(t *testing.T) {
	var s Starter
	for i := range maxAwaitedChannels {
		s.claimRefreshWait("channel-"+strconv.Itoa(i), 1)
	}
	if !s.claimRefreshWait("channel-0", 2) || s.claimRefreshWait("channel-1", 1) {
		t.Error("a newer revision of a known channel made the others forgotten")
	}
}
