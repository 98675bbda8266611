package panel

import (
	"encoding/json"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var updatesURLPattern = regexp.MustCompile(`data-live="([^"]+)"`)

// tab polls for the changes of a page, like the panel's script.
type tab struct {
	*browser
	address  *url.URL
	isOutage bool // in the last answer
}

// openTab returns a tab that shows a page.
func (b *browser) openTab(page string) *tab {
	b.t.Helper()
	found := updatesURLPattern.FindStringSubmatch(page)
	if found == nil {
		b.t.Fatalf("the page is not live\n%s", page)
	}
	address, err := url.Parse(html.UnescapeString(found[1]))
	if err != nil {
		b.t.Fatal(err)
	}
	return &tab{browser: b, address: address}
}

func (t *tab) setVersion(version string) {
	query := t.address.Query()
	query.Set("has", version)
	t.address.RawQuery = query.Encode()
}

// poll returns the parts that have changed since the last poll, by their ids.
func (t *tab) poll() map[string]string {
	t.t.Helper()
	var update struct {
		Version  string
		IsOutage bool
		Parts    []struct{ ID, HTML string }
	}
	if err := json.Unmarshal([]byte(t.get(t.address.String())), &update); err != nil {
		t.t.Fatal(err)
	}
	t.setVersion(update.Version)
	t.isOutage = update.IsOutage
	all := map[string]string{}
	for _, p := range update.Parts {
		all[p.ID] = p.HTML
	}
	return all
}

// changeReportedVersion makes one process report another version.
func (e *testPanel) changeReportedVersion(version string) {
	e.t.Helper()
	doc, err := e.store.Document(e.t.Context(), "checkout")
	if err != nil {
		e.t.Fatal(err)
	}
	r := newReport(doc.Channel, doc.Hash, "order", sdk.Blue, 0, "")
	r.Identity.Version = version
	r.Seq += 1000
	e.memory.PutAgent(r)
}

// Viewers receive only the parts that have changed.
func TestViewersReceiveOnlyChangedFragments(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		tab := b.openTab(b.get("/channels/checkout"))
		for _, version := range []string{"v7", "v8"} {
			e.changeReportedVersion(version)
			e.awaitPoll()
			synctest.Wait()
		}
		if got := tab.poll(); !strings.Contains(got["process-order-blue-0"], "v8") || got["board"] != "" || got["steps"] != "" {
			t.Errorf("want the process's row and the summary, got %v", got)
		}
		if got := tab.poll(); len(got) > 0 {
			t.Errorf("without a change: got %v", got)
		}
		tab.setVersion("another.7")
		if got := tab.poll(); got["steps"] == "" || got["board"] == "" {
			t.Errorf("after a restart of the panel: got %d parts, want all", len(got))
		}
	})
}

// Polls hold no connection, and do not use up the allowance for other requests.
func TestManyTabsDelayNoClick(t *testing.T) {
	withPanel(t, func(t *testing.T, _ *testPanel, b *browser) {
		tab, began := b.openTab(b.get("/channels/checkout")), time.Now()
		for range 500 {
			tab.poll()
		}
		if took := time.Since(began); took > 0 {
			t.Errorf("the polls have waited for %v", took)
		}
		b.get("/channels/checkout")
	})
}

func TestSignOutEndsUpdates(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		with, secrets := newTokens(t)
		e := newTestPanel(t, with)
		b := e.browser()
		b.signIn(secrets[auth.Viewer])
		tab := b.openTab(b.get("/"))
		tab.poll()
		address, _ := url.Parse(b.baseURL)
		cookies := b.client.Jar.Cookies(address)
		b.post("/logout", nil)
		b.client.Jar.SetCookies(address, cookies) // the session ends in the panel, and not only in the browser
		if res, body := b.do(http.MethodGet, tab.address.String(), nil); res.StatusCode != http.StatusUnauthorized {
			t.Errorf("got %s\n%s", res.Status, body)
		}
	})
}
