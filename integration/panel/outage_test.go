package panel

import (
	"testing"

	realnacos "github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// recordFalseAlarms makes the page note each text that it must not show, also if the text stays only for a moment.
const recordFalseAlarms = `window.alarms = new Set();
new MutationObserver(() => {
	for (const found of document.body.innerText.matchAll(/.*(vanished|agent dead|is down|no channel yet|bluegreen run ).*/g)) alarms.add(found[0]);
}).observe(document.body, {childList: true, subtree: true}); true`

// TestNacosRestartsDuringARelease kills a real Nacos while a release waits for an operator. The pages must keep their
// state, recover without a click, and blame no process. The release must then go on.
func TestNacosRestartsDuringARelease(t *testing.T) {
	t.Parallel()
	server := realnacos.RunT(t)
	e := newPanelWithNacosConfig(t, nacos.Config{Address: server.Addr()})
	if _, err := e.store.Create(t.Context(), "checkout", serviceNames); err != nil {
		t.Fatal(err)
	}
	e.startRelease(manualPlan)
	open, list := e.openPage("/channels/checkout"), e.openPage("/")
	open.awaitOperatorPromptOrEnd(0)
	seen := e.releaseRecord().Revision
	open.eval(recordFalseAlarms, nil)
	list.eval(recordFalseAlarms, nil)

	server.Kill()
	outage := elementByTestID("outage")
	open.awaitExpression("the outage, and the last state", outage+" && "+elementByTestID("say-promote"))
	list.awaitExpression("the outage, and the channel", outage+" && "+elementByTestID("channel-checkout"))
	loaded := e.openPage("/channels/checkout")
	loaded.awaitExpression("the last state in a new page", outage+" && "+elementByTestID("say-promote"))
	loaded.eval(recordFalseAlarms, nil)
	if err := server.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}

	for _, p := range []*page{open, loaded} {
		p.awaitExpression("all processes report again", "!"+outage+` && document.querySelectorAll("#board tbody tr").length === 4 && !`+elementByTestID("blockers"))
	}
	list.awaitExpression("the end of the outage", "!"+outage)
	for _, p := range []*page{open, list, loaded} {
		var alarms []string
		if p.eval("[...alarms]", &alarms); len(alarms) > 0 {
			t.Errorf("a page has said %q", alarms)
		}
	}
	loaded.click("say-promote")
	loaded.click("go")
	open.awaitOperatorPromptOrEnd(seen)
}
