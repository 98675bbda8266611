package sdk

import (
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
)

func withPublishTime(at time.Time) func(*Channel) { return func(c *Channel) { c.Publish.At = at } }

// TestRecentlyChangedIdleChannels: a process reports the recently published idle channels, even
// those that do not list its service. Control waits for the channel whose release has just
// finished, even if the process is blind to other colours.
func TestRecentlyChangedIdleChannels(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now().UTC()
		var channels []*Channel
		for i := range 6 { // b0 and b1 have the same time, and so on
			channels = append(channels, channel(makeIdle, withName(fmt.Sprintf("b%d", i), fmt.Sprintf("s%d", i)), withPublishTime(began.Add(time.Duration(i/2)*time.Second))))
		}
		mail := withName("mail", "mail")
		w, r := newTestClient(t, append(channels, channel(mail), channel(makeIdle, withName("own", "order")))...), &recordingReporter{}
		c := w.start(WithReporter(r))
		defer w.stop()
		c.AddPart("rpc", PartFunc(func(ch *Channel) []Blocker {
			if ch.Name == "b0" {
				return []Blocker{wiretext.NoInstance.New("s0/blue")}
			}
			return nil
		}))
		names := func(want ...string) {
			t.Helper()
			synctest.Wait()
			got := []string{}
			last, _ := r.last(t)
			for _, is := range last.Channels {
				got = append(got, is.Channel)
			}
			if !slices.Equal(got, want) {
				t.Errorf("reported %v, want %v", got, want)
			}
		}
		names("b2", "b3", "b4", "b5", "mail", "own")
		time.Sleep(time.Minute)
		w.publish(channel(mail, makeIdle, withRevision(2), withPublishTime(time.Now().UTC())))
		names("b2", "b4", "b5", "mail", "own")
		last, _ := r.last(t)
		if is, _ := last.Of("mail"); is.Converged != 2 {
			t.Errorf("report %+v, want mail converged at 2", is)
		}
	})
}

func TestReportDoesNotMixTwoSnapshots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestClient(t, channel())
		c := w.start()
		defer w.stop()
		var interrupts atomic.Bool
		c.AddPart("slow", SectionFunc(func() any {
			if interrupts.Swap(false) {
				w.publish(channel(withRevision(2)))
				synctest.Wait()
			}
			return nil
		}))
		synctest.Wait()
		interrupts.Store(true)
		if got := c.State(); got.Index != w.index.Revision || got.Channels[0].Converged != 2 {
			t.Errorf("got %+v, want index %d and revision 2", got, w.index.Revision)
		}
	})
}
