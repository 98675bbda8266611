package fleet

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestMissingProcessIsLostOnlyAfterItsTimeToReconnect(t *testing.T) {
	ch := &sdk.Channel{Services: []string{"order"}}
	report := func(c sdk.Color) sdk.Report {
		return sdk.Report{Identity: sdk.Identity{Service: "order", Color: c, Boot: c.String()}}
	}
	gone := time.Unix(1_800_000_000, 0)
	blue := []sdk.Report{report(sdk.Blue)}
	for name, c := range map[string]struct {
		reports               []sdk.Report
		now, outageEnd, until time.Duration // after the loss; until is 0 if the process is lost
		want                  Presence
	}{
		"just gone":        {blue, time.Second, 0, ReconnectTime, Unknown},
		"gone for long":    {blue, ReconnectTime, 0, 0, Down},
		"in an outage":     {blue, time.Minute, time.Hour, time.Hour, Unknown},
		"no report at all": {nil, time.Hour, 0, time.Hour + ReconnectTime, Unknown},
	} {
		r := NewRoster()
		r.Observe(gone, []sdk.Report{report(sdk.Blue), report(sdk.Green)})
		r.Observe(gone, c.reports)
		v := r.View(ch, gone.Add(c.outageEnd), gone.Add(c.now))
		want := ProcessState{Liveness: Lost}
		if c.until > 0 {
			want = ProcessState{Reconnecting, gone.Add(c.until)}
		}
		if got, service := v.Process(gone), v.Service("order", sdk.Green); got != want || service.Presence != c.want {
			t.Errorf("%s: got %v and %v, want %v and %v", name, got, service.Presence, want, c.want)
		}
	}
}
