package pick

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcolor"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// callFailingGreen makes a call with up to two attempts, and returns the instances that it has tried.
func callFailingGreen(t *testing.T, s *Service) (tried string) {
	_, call := s.Begin(t.Context())
	defer call.End()
	for range 2 {
		_, _ = call.Pick() // adapters may pick several times for one attempt
		in, err := call.Pick()
		if err != nil {
			t.Fatal(err)
		}
		tried += in.Ip + " "
		if call.Attempted(in.Ip == "green"); in.Ip != "green" {
			break
		}
	}
	return tried
}

func TestLostColourThatFailsGetsOnlyProbes(t *testing.T) {
	for name, c := range map[string]struct {
		change       func(*sdk.Channel)
		probes, kept int // of the 300 calls in the last 30 s
	}{
		"the other colour has no share":       {func(*sdk.Channel) {}, 1, 0},
		"the other colour is out, but listed": {func(ch *sdk.Channel) { ch.Stage.Blue = sdk.Out }, 1, 0},
		"the channel allows no crossing":      {func(ch *sdk.Channel) { ch.WhenEmpty = sdk.Fail }, 0, 300},
	} {
		synctest.Test(t, func(t *testing.T) {
			ch := checkoutChannel(0, 1)
			c.change(ch)
			s, client := setup(t, clientListing(instance("blue", 1, "blue", 100), instance("green", 1, "green", 100)), ch)
			lost := client.Process().LostColors
			lost.Set(t, []lostcolor.Loss{{Service: "order", Color: outcome.Color(sdk.Green), HasAlternative: true}})
			got := map[string]int{}
			for i := range 900 {
				if tried := callFailingGreen(t, s); i >= 600 {
					got[tried]++
				}
				time.Sleep(100 * time.Millisecond)
				lost.Update(time.Now())
			}
			if got["green blue "] != c.probes || got["green green "] != c.kept || got["blue "] != 300-c.probes-c.kept {
				t.Errorf("%s: got the attempts %v, want %d probes with a retry on blue, and %d calls on green alone", name, got, c.probes, c.kept)
			}
		})
	}
}
