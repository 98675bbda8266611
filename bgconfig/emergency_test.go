package bgconfig

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// stopBlueBriefly takes the share from blue, as after a false alarm.
func (c *cluster) stopBlueBriefly() {
	c.t.Helper()
	s := c.store.With(store.WithAuthor("operator"), store.WithNote("a false alarm"))
	_, err := s.Zero(c.t.Context(), channel, sdk.Blue, "an alert")
	c.must(err)
	_, err = s.Lift(c.t.Context(), channel)
	c.must(err)
}

func TestEmergencyStopKeepsTheContentFromOtherReaders(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.begin("new", withConfig+"verify: {finalHold: 1m}\n")
		c.runUntilStep("share blue=1 green=1")
		failed := make(chan struct{})
		go func() {
			defer close(failed)
			c.runTo(record.Failed, "blue has no share")
		}()
		time.Sleep(30 * time.Second)
		c.stopBlueBriefly()
		<-failed
		c.wantUsed("new", "new", "")
		c.submit(record.Retry)
		c.runTo(record.Completed, "")
		c.wantEverywhere("new")
	})
}

// The retry returns from the last step to the one that gives blue its share.
func TestOwnWriteIsNoEditAfterAnEmergencyStop(t *testing.T) {
	for _, want := range []string{"new", "old"} {
		t.Run(want, func(t *testing.T) {
			withCluster(t, func(c *cluster) {
				c.begin("new", withConfig)
				c.runUntilWrite(func(id string) bool { return id == dataID })
				c.stopBlueBriefly()
				c.runTo(record.Failed, "changed the channel manually")
				if c.submit(record.Retry); want == "old" {
					c.rollBack()
				} else {
					c.runTo(record.Completed, "")
				}
				c.wantEverywhere(want)
			})
		})
	}
}
