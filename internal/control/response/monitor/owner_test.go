package monitor

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Requests fail at the entry from the second 100 on, and the gate of another release aborts at the second 130.
func TestFailuresOfAnotherRelease(t *testing.T) {
	const begin, abort, end = 100, 130, 300
	for name, tt := range map[string]struct {
		usualRate         float64
		deployedAt, until int
		verdict           finding.List
		isCharged         bool
	}{
		"they end with its abort":     {0, 90, abort + 5, nil, true},
		"some requests always fail":   {0.01, 90, abort + 5, nil, true},
		"they outlast its abort":      {0, 90, abort + 90, nil, false},
		"they precede its deployment": {0, begin + 20, abort + 5, nil, false},
		"the own code fails too":      {0, 90, abort + 5, plainly, false},
	} {
		s := newScript(t, response.Ramp, shareOfBlue(50))
		s.seen.Moment = response.Holding
		f := fleetsim.New(1, s.now, 1, "order")
		f.SetBlueShare(50)
		at := func(second int) time.Time { return s.now.Add(time.Duration(second) * time.Second) }
		var foreign int64
		for second := range end {
			f.SimulateSecond(40, func(c sdk.Color, seed uint32) {
				isForeign := second >= begin && second < tt.until && f.Rand.Float64() < 0.2
				if isForeign {
					foreign++
				}
				f.RandomProcess("order", c).Count(outcome.Call, "Place", c, seed, false, time.Millisecond)
				f.RandomProcess("gateway", sdk.Neutral).Count(outcome.Entry, "", c, seed, isForeign || f.Rand.Float64() < tt.usualRate, time.Millisecond)
			})
			if second%5 != 0 || second < 30 {
				continue
			}
			o := s.seen
			if o.Counts = baseline.Read(f.Channel, f.Reports(), f.Now); second == 30 {
				s.state.Baseline = o.Counts.Sample(time.Time{}, sdk.Blue, sdk.Green)
			}
			needsOthers := s.state.NeedsOthers(f.Now)
			if needsOthers && tt.usualRate == 0 && (second < begin || second > tt.until+75) {
				t.Errorf("%s: the runner reads other releases at the second %d, while users are well", name, second)
			}
			if needsOthers && second >= abort && second < abort+20 { // then its rollback has ended
				o.Others.Add(response.Culprit{Channel: "search", Release: "s2", Since: at(tt.deployedAt), At: at(abort)}, false)
				o.Verdict = tt.verdict
			}
			s.state, _ = Respond(reload(t, s.state), o, f.Now)
		}
		got, text := s.state.Tally.Foreign.Failed, s.state.Tally.DescribeFailures().String()
		isRight := got >= foreign*8/10 && got <= foreign*11/10 && strings.Contains(text, "because of release s2 of channel search")
		if tt.isCharged && !isRight || !tt.isCharged && got > 0 {
			t.Errorf("%s: got %q for %d such failures; want them charged to the other release: %t", name, text, foreign, tt.isCharged)
		}
	}
}
