package verdict

import (
	"fmt"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// judgeWithOneWitness judges ten processes of each colour after a minute. The first one of each is the witness.
func judgeWithOneWitness(newCodeFails func(host int, method string) bool) *Health {
	ch := &sdk.Channel{Name: "checkout", State: sdk.Active, Services: []string{"shop"}, Share: sdk.Both(1), Stage: sdk.Both(sdk.Full)}
	t := Trial{Channel: ch, New: sdk.Blue, Now: time.Unix(1_800_000_000, 0)}
	for p := range 20 {
		var recorder outcome.Recorder
		color, release := sdk.Colors[p%2], outcome.Release{Channel: ch.Name, IsMember: true, Share: [3]int{0, 1, 1}, Limit: outcome.Limit{Bytes: 2500, IsBrief: p >= 2}}
		for i := range 1200 {
			recorder.Sample(t.Now.Add(time.Duration(i-1200)*50*time.Millisecond), []outcome.Release{release})
			key := outcome.Key{Color: outcome.Color(color), Name: fmt.Sprint("m", i%10)}
			recorder.Channel(ch.Name).CountRequest(&outcome.Request{Key: key, Seed: uint32(i) << 16, HasFailed: color == sdk.Blue && newCodeFails(p/2, key.Name)})
		}
		counts := recorder.Channel(ch.Name)
		of := sdk.ChannelReport{Channel: ch.Name, Totals: counts.TotalsText(t.Now, 0, 0), Outcomes: counts.Text(t.Now, time.Minute)}
		t.Reports = append(t.Reports, sdk.Report{Identity: sdk.Identity{Service: "shop", Color: color, Host: fmt.Sprint("host-", p)}, Channels: []sdk.ChannelReport{of}})
	}
	return Judge(t)
}

func TestOneWitnessNamesTheMethodButCannotConvictAlone(t *testing.T) {
	if h := judgeWithOneWitness(func(_ int, method string) bool { return method == "m3" }); h.State != Worse || h.Findings[0].Operation != "m3" {
		t.Errorf("a method fails everywhere: got %s, want worse in m3", h)
	}
	if h := judgeWithOneWitness(func(host int, _ string) bool { return host == 0 }); h.State != Different || h.Findings[0].Hosts != "host-0" {
		t.Errorf("the witness fails everything: got %s, want different on host-0", h)
	}
}
