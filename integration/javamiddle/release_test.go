package javamiddle_test

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/registry/javarule"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// sampleSize is the least number of requests for each state. Without the rules, one in 16 requests
// stays on its colours by chance.
const sampleSize = 30

// TestRequestsKeepTheirColourThroughJava is a single test, because each start of a Java process
// takes seconds.
func TestRequestsKeepTheirColourThroughJava(t *testing.T) {
	c := newCluster(t)
	for channel := range servicesByChannel {
		c.failOnError(c.store.Activate(t.Context(), channel, sdk.Release{ID: "r1", Stable: sdk.Green}))
	}
	c.awaitMixedColorRequests("without rules")

	rules := rulestest.Open(t, c.server.Addr(), javarule.Group)
	const ownID, own = "middle-other.condition-router", "configVersion: v3.0\nkey: middle-other\nconditions: ['=> zone = a']\n"
	c.failOnError(nil, rules.Publish(t.Context(), ownID, own, ""))
	if out, err := c.runRegistryJavaCommand(checkoutChannel, "--applications", "middle-other"); err == nil || !strings.Contains(out, "has not written") {
		t.Errorf("an application with a user's rule: got %v and %q, want a refusal", err, out)
	}
	for channel, services := range servicesByChannel {
		c.mustRunRegistryJavaCommand(channel, "--applications", strings.Join(javaApps, ","))
		for _, color := range sdk.Colors {
			c.awaitJavaRoutes(javarule.Attachment(channel)+"="+color.String(), services[len(services)-1], color)
		}
	}

	began := time.Now()
	c.gateway.Stream(interfaceByService[orderService], "", 2)
	c.runRelease()
	result := c.gateway.StopStream()
	got := countRequests(result.Replies)
	t.Logf("%d of %d requests on one colour of each channel, in %.0f s: %+v", got.total-got.mixedColor, got.total, time.Since(began).Seconds(), got.byChannel)
	if got.mixedColor > 0 || len(result.Errors) > 0 {
		t.Errorf("got %d mixed requests and the errors %v, want none; replies: %v", got.mixedColor, result.Errors, result.Replies)
	}

	for channel := range servicesByChannel {
		c.mustRunRegistryJavaCommand(channel, "--remove")
	}
	c.awaitMixedColorRequests("after the removal")
	for dataID, want := range map[string]string{javarule.DataID(interfaceDiscoveryApp): "", javarule.DataID(applicationDiscoveryApp): "", ownID: own} {
		eventually.True(t, "only the user's rule is left: "+dataID, func() bool {
			got, err := rules.Load(t.Context(), dataID)
			return err == nil && got == want
		})
	}
	for channel := range servicesByChannel {
		c.failOnError(c.store.Finish(t.Context(), channel))
	}
}

// awaitMixedColorRequests waits for requests that change their colour. They show that the rules
// make the difference.
func (c *cluster) awaitMixedColorRequests(when string) {
	c.t.Helper()
	var got requestCounts
	eventually.True(c.t, "requests change their colour "+when, func() bool {
		got = countRequests(c.gateway.Call(interfaceByService[orderService], "", sampleSize, 2).Replies)
		return got.total == sampleSize && got.mixedColor > 0
	})
	c.t.Logf("%s: %d of %d requests on one colour of each channel", when, got.total-got.mixedColor, got.total)
}

// runRelease brings new code to both colours of checkout, with one abort. billing stays at 1:1.
func (c *cluster) runRelease() {
	ctx := c.t.Context()
	c.awaitRequests(sdk.Blue, sdk.Green)
	c.drainAndRedeploy(sdk.Blue)
	c.openColor(sdk.Blue, sdk.PerColor[int]{Blue: 1, Green: 3})

	c.failOnError(c.store.Abort(ctx, checkoutChannel, sdk.Blue, false))
	c.awaitDrained(sdk.Blue)
	c.openColor(sdk.Blue, sdk.Both(1))
	c.failOnError(c.store.Promote(ctx, checkoutChannel, sdk.Blue))

	c.drainAndRedeploy(sdk.Green)
	c.openColor(sdk.Green, sdk.Both(1))
	c.failOnError(c.store.Promote(ctx, checkoutChannel, sdk.Green))
}

// drainAndRedeploy drains a colour of checkout and restarts it with new code.
func (c *cluster) drainAndRedeploy(color sdk.Color) {
	c.t.Helper()
	if certificate, err := c.store.Close(c.t.Context(), checkoutChannel, color); err != nil || !certificate.Drained {
		c.t.Fatalf("close %s: got %+v, %v, want it drained", color, certificate, err)
	}
	c.awaitDrained(color)
	c.deployColor(color, "v2", servicesByChannel[checkoutChannel]...)
}

// awaitDrained waits until Java serves a late request for the drained colour with the other one.
func (c *cluster) awaitDrained(color sdk.Color) {
	c.t.Helper()
	c.awaitJavaRoutes(javarule.Attachment(checkoutChannel)+"="+color.String(), stockService, color.Other())
	c.awaitRequests(color.Other())
}

// openColor brings a colour of checkout in. Java must reach it already with share 0, as gray rules
// need it.
func (c *cluster) openColor(color sdk.Color, share sdk.PerColor[int]) {
	c.t.Helper()
	c.failOnError(c.store.Open(c.t.Context(), checkoutChannel, color))
	c.awaitJavaRoutes(javarule.Attachment(checkoutChannel)+"="+color.String(), stockService, color)
	c.failOnError(c.store.Share(c.t.Context(), checkoutChannel, share))
	c.awaitRequests(sdk.Blue, sdk.Green)
}

// awaitRequests waits until the stream has made a further sample of requests on each of these
// colours of checkout, and on both of billing.
func (c *cluster) awaitRequests(colors ...sdk.Color) {
	c.t.Helper()
	before := countRequests(c.gateway.StreamResult().Replies)
	for channel, colors := range map[string][]sdk.Color{checkoutChannel: colors, billingChannel: sdk.Colors[:]} {
		for _, color := range colors {
			eventually.True(c.t, "requests on "+channel+" "+color.String(), func() bool {
				return countRequests(c.gateway.StreamResult().Replies).byChannel[channel].Of(color) >= before.byChannel[channel].Of(color)+sampleSize
			})
		}
	}
}
