package panel

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// setOutage begins or ends an outage of Nacos, and waits until the open pages show it.
func (e *testPanel) setOutage(isOutage bool) {
	var err error
	if isOutage {
		err = errors.New("nacos: no route to host")
	}
	e.memory.SetError(err)
	e.awaitPoll()
	synctest.Wait()
}

func TestPagesKeepTheirLastStateInAnOutage(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		b.get("/channels/checkout")
		e.setOutage(true)
		wantContains(t, b.get("/"), "no route to host", "Last read:", "channel-checkout")
		page := b.get("/channels/checkout")
		wantContains(t, page, "no route to host", "process-order-blue-0")
		tab := b.openTab(page)
		e.setOutage(false)
		if got := tab.poll()["problem"]; got != `<div id="problem"></div>` {
			t.Errorf("after the outage, the banner is %q", got)
		}
	})
}

// A panel that has never read Nacos knows no channel. That does not mean that there is none.
func TestPagesWithoutStateWaitForNacos(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e := newTestPanel(t)
		e.setOutage(true)
		p, err := New(e.store, WithoutLogin())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(p.Close)
		e.panel, e.server = p, memnet.NewServer(t, p)
		b := e.browser()
		if page := b.get("/"); strings.Contains(page, "no channel yet") || !strings.Contains(page, "no route to host") {
			t.Errorf("want only the outage\n%s", page)
		}
		for _, path := range []string{"/channels/checkout", "/channels/checkout/history", "/channels/checkout/begin"} {
			e.setOutage(true)
			_, page := b.do(http.MethodGet, path, nil)
			wantContains(t, page, " data-reloads")
			tab := b.openTab(page)
			if tab.poll(); !tab.isOutage {
				t.Errorf("%s reloads during the outage", path)
			}
			e.setOutage(false)
			if tab.poll(); tab.isOutage {
				t.Errorf("%s does not reload after the outage", path)
			}
		}
	})
}

func TestProcessesHaveTimeToReconnectAfterAnOutage(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		e.setOutage(true)
		for _, boot := range []string{"order-blue-0", "order-green-0", "payment-blue-1", "payment-green-1"} {
			e.memory.RemoveAgent(boot)
		}
		e.setOutage(false)
		page := b.get("/channels/checkout")
		wantContains(t, page, "blocker-reconnecting")
		for _, alarm := range []string{"vanished", "agent dead", "is down", "too few processes"} {
			if strings.Contains(page, alarm) {
				t.Errorf("just after the outage, the page says %q\n%s", alarm, page)
			}
		}
		time.Sleep(fleet.ReconnectTime)
		e.awaitPoll()
		wantContains(t, b.get("/channels/checkout"), "vanished", "agent dead")
	})
}

func TestRunnerHasTimeForAHeartbeatAfterAnOutage(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		e.beginRelease(nil)
		e.setOutage(true)
		time.Sleep(time.Minute)
		e.setOutage(false)
		if page := b.get("/channels/checkout"); strings.Contains(page, "bluegreen run ") {
			t.Errorf("just after the outage, the page misses the runner\n%s", page)
		}
		time.Sleep(fleet.ReconnectTime + state.IdlePollInterval)
		wantContains(t, b.get("/channels/checkout"), "bluegreen run checkout")
	})
}
