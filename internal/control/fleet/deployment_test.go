package fleet

import (
	"maps"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestProcessThatStopsDoesNotCountAsDeployed(t *testing.T) {
	stopping, now := report("a", "order", sdk.Blue, 1, sdk.ChannelReport{}), time.Unix(100, 0)
	stopping.Leaving = true
	r, got := NewRoster(), map[string]int{}
	r.Observe(now, []sdk.Report{stopping, report("b", "payment", sdk.Blue, 2, sdk.ChannelReport{})})
	r.DeploymentBlockers(channel(), sdk.Blue, Deployment{DescribeShortage: func(service string, count, _ int) message.Message {
		got[service] = count
		return message.Message{}
	}}, now)
	if want := map[string]int{"order": 0, "payment": 1}; !maps.Equal(got, want) {
		t.Errorf("got the processes %v, want %v", got, want)
	}
}
