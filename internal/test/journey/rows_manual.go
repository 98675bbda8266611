package journey

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

// manualRows returns the journeys without a plan.
func manualRows() []Row {
	return []Row{{Name: "by hand/steps wait for their blockers", Chain: recordingChain(script.ByApplication), Steps: meetBlockersByHand, IsShort: true}}
}

func meetBlockersByHand(j *Journey) {
	j.Do("channel", "create", "billing", "--services", "order")
	j.Do("activate", channel, "--stable", "green")
	j.Start("activate", "billing").ExpectExit(exitRefused)
	j.expectOutput("activate", "order is claimed by")

	j.drainBlueWithHeldRequest("close", channel, "blue")
	j.Start("close", channel, "green").ExpectExit(exitRefused)

	blueOrder := j.supervisor.find("order@blue")[0]
	blueOrder.stop()
	open := j.Start("open", channel, "blue")
	open.awaitBlocker(`order/blue +short`)
	blueOrder.restart()
	open.ExpectExit(0)

	j.drainBlueWithHeldRequest("abort", channel, "blue", "--abort-limit", eventually.Limit.String())
}

// drainBlueWithHeldRequest runs a command that drains blue while the gateway holds a blue request. The
// command must move new requests to green, and wait until the held one has ended on blue.
func (j *Journey) drainBlueWithHeldRequest(args ...string) {
	j.Do("share", channel, "blue=1", "green=0")
	j.write(script.HoldFile, "")
	began, ended := time.Now(), make(chan error, 1)
	go func() {
		_, err := script.Order(j.t.Context(), &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}, j.Address, script.HeldWork)
		ended <- err
	}()
	j.await("the gateway holds the request", func() error {
		if len(j.evidenceSince(began).byWork(script.Held)) == 0 {
			return errors.New("the ledger does not have it")
		}
		return nil
	})
	drain := j.Start(args...)
	drain.awaitBlocker(`gateway/neutral.* busy`)
	blue := j.supervisor.find("web@blue", "order@blue")
	j.await("new requests go to green", func() error {
		from := time.Now()
		j.ExpectServing(Old)
		if work := j.workOf(blue[0], from); len(work) > 0 {
			return fmt.Errorf("blue has begun %d requests", len(work))
		}
		return nil
	})
	drain.expectRunning()
	j.must(os.Remove(j.path(script.HoldFile)))
	j.must(eventually.Received(j.t, "the held request has ended", ended))
	for _, u := range blue {
		if !slices.Contains(j.workOf(u, began), script.HeldWork) {
			j.t.Fatalf("the held request has not reached %s during the %s", u.name(), args[0])
		}
	}
	drain.ExpectExit(0)
}

// awaitBlocker blocks until the command has printed a blocker that matches the pattern, and checks that it still waits.
func (c *Command) awaitBlocker(pattern string) {
	j, blocker := c.journey, regexp.MustCompile(pattern)
	j.t.Helper()
	j.await("bluegreen "+c.args[0]+" names its blocker", func() error {
		c.expectRunning()
		if text, _ := os.ReadFile(j.path(c.args[0] + ".log")); !blocker.Match(text) {
			return fmt.Errorf("%q is not in\n%s", pattern, text)
		}
		return nil
	})
}

func (c *Command) expectRunning() {
	c.journey.t.Helper()
	select {
	case <-c.done:
		c.journey.t.Fatalf("bluegreen %s has ended with exit code %d, want it to wait", c.args, c.code)
	default:
	}
}
