package panel

import (
	"maps"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/panel"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

const scriptedPlan = `apiVersion: bluegreen/v1
channel: checkout
release: r1
first: blue
deploy:
  command: "true" # the test deploys
  versions: {order: v2}
gates: [{name: health, health: {off: true}}, {name: headroom, headroom: {off: true}}, {name: split, split: {off: true}}]
`

func TestChannelAdminReleasesOtherVersions(t *testing.T) {
	grant, err := auth.ParseGrant("admin:checkout")
	if err != nil {
		t.Fatal(err)
	}
	token, secret, err := grant.NewToken("ann")
	if err != nil {
		t.Fatal(err)
	}
	e := newTestPanel(t, panel.WithTokens(token))
	e.startRelease(scriptedPlan)
	eventually.True(t, "the first release to complete", func() bool { return e.releaseRecord().State.Status == record.Completed })
	p := e.openPage("/channels/checkout/begin")
	p.signIn(secret)
	p.awaitExpression("the rows", elementByTestID("version-rows"))
	p.allowError("status of 422")
	for _, lang := range []string{"en", "zh"} {
		p.visit("/preferences?lang=" + lang + "&back=/channels/checkout/begin")
		p.checkLayouts("versions", lang)
	}
	p.fillField("version-payment", "1.10 beta")
	p.click("begin")
	p.awaitExpression("the version is refused", elementByTestID("bad-version"))
	p.checkLayouts("versions-refused", "zh")
	p.visit("/preferences?lang=en&back=/channels/checkout/begin")
	p.awaitExpression("the typed version is kept, and refused", elementByTestID("bad-version")+` && `+elementByTestID("version-payment")+`.value === "1.10 beta"`)
	p.checkLayouts("versions-refused", "en")
	p.eval(elementByTestID("version-order")+`.value = ""; `+elementByTestID("version-payment")+`.value = ""`, nil)
	p.fillField("version-payment", "1.10")
	p.click("look")
	p.awaitExpression("the preview of the new version", elementByTestID("forecast")+`?.innerText.includes("1.10")`)
	p.checkLayouts("versions-preview", "en")
	p.click("begin")
	eventually.True(t, "the second release to begin", func() bool { return e.releaseRecord().Release() != "r1" })
	rec := e.releaseRecord()
	if got := rec.ParsedPlan().Deploy; !maps.Equal(got.Versions, map[string]string{"payment": "1.10"}) || got.Command != "true" || !strings.Contains(rec.Plan, "# the test deploys") {
		t.Errorf("got the plan\n%s\nwant the last one with only payment 1.10", rec.Plan)
	}
}
