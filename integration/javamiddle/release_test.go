package javamiddle_test

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/javarule"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// sample is the least number of requests for each state. Without the rules, one in 16 requests
// stays on its colours by chance.
const sample = 30

// TestRequestsKeepTheirColourThroughJava is a single test, because each start of a Java process
// takes seconds.
func TestRequestsKeepTheirColourThroughJava(t *testing.T) {
	c := newCluster(t)
	for channel := range servicesOf {
		c.must(c.store.Activate(t.Context(), channel, sdk.Release{ID: "r1", Stable: sdk.Green}))
	}
	c.awaitMixed("without rules")

	rules := rulestest.Open(t, c.server.Addr(), javarule.Group)
	const ownID, own = "middle-other.condition-router", "configVersion: v3.0\nkey: middle-other\nconditions: ['=> zone = a']\n"
	c.must(nil, rules.Publish(t.Context(), ownID, own, ""))
	if out, err := c.registryJava(checkout, "--applications", "middle-other"); err == nil || !strings.Contains(out, "has not written") {
		t.Errorf("an application with a user's rule: got %v and %q, want a refusal", err, out)
	}
	for channel, services := range servicesOf {
		c.mustRegistryJava(channel, "--applications", strings.Join(javaApps, ","))
		for _, color := range sdk.Colors {
			c.awaitJavaRoutes(javarule.Attachment(channel)+"="+color.String(), services[len(services)-1], color)
		}
	}

	began := time.Now()
	c.gateway.Stream(ifaceOf[order], "", 2)
	c.release()
	result := c.gateway.StopStream()
	got := tallyOf(result.Replies)
	t.Logf("%d of %d requests on one colour of each channel, in %.0f s: %+v", got.all-got.mixed, got.all, time.Since(began).Seconds(), got.on)
	if got.mixed > 0 || len(result.Errors) > 0 {
		t.Errorf("got %d mixed requests and the errors %v, want none; replies: %v", got.mixed, result.Errors, result.Replies)
	}

	for channel := range servicesOf {
		c.mustRegistryJava(channel, "--remove")
	}
	c.awaitMixed("after the removal")
	for dataID, want := range map[string]string{javarule.DataID(javaByInterface): "", javarule.DataID(javaByApplication): "", ownID: own} {
		eventually.True(t, "only the user's rule is left: "+dataID, func() bool {
			got, err := rules.Load(t.Context(), dataID)
			return err == nil && got == want
		})
	}
	for channel := range servicesOf {
		c.must(c.store.Finish(t.Context(), channel))
	}
}

// awaitMixed waits for requests that change their colour. They show that the rules make the
// difference.
func (c *cluster) awaitMixed(when string) {
	c.t.Helper()
	var got tally
	eventually.True(c.t, "requests change their colour "+when, func() bool {
		got = tallyOf(c.gateway.Call(ifaceOf[order], "", sample, 2).Replies)
		return got.all == sample && got.mixed > 0
	})
	c.t.Logf("%s: %d of %d requests on one colour of each channel", when, got.all-got.mixed, got.all)
}

// release brings new code to both colours of checkout, with one abort. billing stays at 1:1.
func (c *cluster) release() {
	ctx := c.t.Context()
	c.awaitRequests(sdk.Blue, sdk.Green)
	c.replace(sdk.Blue)
	c.open(sdk.Blue, sdk.PerColor[int]{Blue: 1, Green: 3})

	c.must(c.store.Abort(ctx, checkout, sdk.Blue, false))
	c.awaitDrained(sdk.Blue)
	c.open(sdk.Blue, sdk.Both(1))
	c.must(c.store.Promote(ctx, checkout, sdk.Blue))

	c.replace(sdk.Green)
	c.open(sdk.Green, sdk.Both(1))
	c.must(c.store.Promote(ctx, checkout, sdk.Green))
}

// replace drains a colour of checkout and restarts it with new code.
func (c *cluster) replace(color sdk.Color) {
	c.t.Helper()
	if certificate, err := c.store.Close(c.t.Context(), checkout, color); err != nil || !certificate.Drained {
		c.t.Fatalf("close %s: got %+v, %v, want it drained", color, certificate, err)
	}
	c.awaitDrained(color)
	c.deploy(color, "v2", servicesOf[checkout]...)
}

// awaitDrained waits until Java serves a late request for the drained colour with the other one.
func (c *cluster) awaitDrained(color sdk.Color) {
	c.t.Helper()
	c.awaitJavaRoutes(javarule.Attachment(checkout)+"="+color.String(), stock, color.Other())
	c.awaitRequests(color.Other())
}

// open brings a colour of checkout in. Java must reach it already with share 0, as gray rules need it.
func (c *cluster) open(color sdk.Color, share sdk.PerColor[int]) {
	c.t.Helper()
	c.must(c.store.Open(c.t.Context(), checkout, color))
	c.awaitJavaRoutes(javarule.Attachment(checkout)+"="+color.String(), stock, color)
	c.must(c.store.Share(c.t.Context(), checkout, share))
	c.awaitRequests(sdk.Blue, sdk.Green)
}

// awaitRequests waits until the stream has made a further sample of requests on each of these
// colours of checkout, and on both of billing.
func (c *cluster) awaitRequests(colors ...sdk.Color) {
	c.t.Helper()
	before := tallyOf(c.gateway.Streamed().Replies)
	for channel, colors := range map[string][]sdk.Color{checkout: colors, billing: sdk.Colors[:]} {
		for _, color := range colors {
			eventually.True(c.t, "requests on "+channel+" "+color.String(), func() bool {
				return tallyOf(c.gateway.Streamed().Replies).on[channel].Of(color) >= before.on[channel].Of(color)+sample
			})
		}
	}
}
