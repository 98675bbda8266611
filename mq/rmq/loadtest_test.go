package rmq_test

import (
	"fmt"
	"testing"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Green gets 60, 80 and 100 %, and then the load test is taken back.
func TestLoadTestMovesTheQueues(t *testing.T) {
	t.Parallel()
	for isRamped, wantOnGreen := range map[bool][]int{true: {5, 7, 8, 4}, false: {4, 4, 8, 4}} {
		t.Run(fmt.Sprint("ramp ", isRamped), func(t *testing.T) {
			t.Parallel()
			f := newTestService(t, rocketmq.WithTopic("orders", 8))
			green, blue := f.start(sdk.Green, new(messageRecorder).handle), f.start(sdk.Blue, new(messageRecorder).handle)
			f.do(f.operator.Activate(t.Context(), "a", sdk.Release{ID: "r1", Stable: sdk.Green}))
			runner := f.operator.With(store.WithCourse(store.Course{
				TestsLoad: true, Ramps: func(_, _, _ string) bool { return isRamped }, IsWaived: func(string, sdk.Color) bool { return false },
			}))
			for i, percent := range []int{60, 80, 100, 50} {
				f.do(runner.Share(t.Context(), "a", sdk.PerColor[int]{Blue: 100 - percent, Green: percent}))
				eventually.True(t, fmt.Sprintf("green has %d of 8 queues at %d %%", wantOnGreen[i], percent), func() bool {
					return green.CountQueues("orders") == wantOnGreen[i] && blue.CountQueues("orders") == 8-wantOnGreen[i]
				})
			}
		})
	}
}
