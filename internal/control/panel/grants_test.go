package panel

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// newPanelWithGrant returns a panel that has read the line of a token, and a client with that token.
func newPanelWithGrant(t *testing.T, text string) (*testPanel, *browser) {
	t.Helper()
	grant, err := auth.ParseGrant(text)
	if err != nil {
		t.Fatal(err)
	}
	token, secret, err := grant.NewToken("ann")
	if err != nil {
		t.Fatal(err)
	}
	stored, err := auth.ParseTokens(token.String())
	if err != nil {
		t.Fatal(err)
	}
	e := newTestPanel(t, WithTokens(stored...))
	return e, e.browser().withHeader("Authorization", "Bearer "+secret)
}

func TestEachChangeNeedsAGrantForItsChannel(t *testing.T) {
	admins := []string{"admin", "admin:checkout"}
	operators := slices.Concat(admins, []string{"operator", "operator:search+checkout"})
	senders := slices.Concat(operators, []string{"alerts", "alerts:checkout"})
	allowed := map[string][]string{
		"/create":                             operators,
		"/channels/{channel}/edit":            operators,
		"/channels/{channel}/begin":           operators,
		"/channels/{channel}/say/{input}":     operators,
		"/channels/{channel}/move/{kind}":     operators,
		"/channels/{channel}/stop":            operators,
		"/channels/{channel}/override/{gate}": admins,
		"/channels/{channel}/undo/{revision}": admins,
		"/channels/{channel}/commands":        {"admin"},
		"/alerts":                             senders,
	}
	source, err := os.ReadFile("routes.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range regexp.MustCompile(`(?:handleAction\("|"POST )(/[^"]+)`).FindAllStringSubmatch(string(source), -1) {
		if route := m[1]; allowed[route] == nil && route != "/login" && route != "/logout" {
			t.Errorf("the route %s has no case", route)
		}
	}
	paths := strings.NewReplacer("{channel}", "checkout", "{input}", "rollback", "{kind}", "abort", "{gate}", "errors", "{revision}", "1")
	for _, grant := range slices.Concat(senders, []string{"viewer", "operator:search", "admin:check+checkout2", "alerts:search"}) {
		memnet.Test(t, func(t *testing.T) {
			_, b := newPanelWithGrant(t, grant)
			for route, grants := range allowed {
				form := url.Values{"at": {"99"}, "name": {"checkout"}, "channel": {"checkout"}, "service": {"order"}}
				status, body := b.post(paths.Replace(route)+"?channel=search&name=search", form)
				if want := slices.Contains(grants, grant); (status != http.StatusForbidden) != want || status == http.StatusUnauthorized {
					t.Errorf("POST %s as %s: got %d, want allowed: %v\n%s", route, grant, status, want, body)
				}
			}
			if res, _ := b.do(http.MethodGet, "/channels/checkout", nil); (res.StatusCode == http.StatusOK) == strings.HasPrefix(grant, "alerts") {
				t.Errorf("the page as %s: got %s, want it for all but senders of alerts", grant, res.Status)
			}
		})
	}
}

func TestButtonsFollowTheRoleInTheChannel(t *testing.T) {
	for grant, want := range map[string]bool{"operator:checkout": true, "admin:search": false} {
		memnet.Test(t, func(t *testing.T) {
			e, b := newPanelWithGrant(t, grant)
			e.beginRelease(nil)
			e.awaitPoll()
			update := b.get("/live?page=release&channel=checkout&has=x")
			for name, text := range map[string]string{"page": b.get("/channels/checkout"), "history": b.get("/channels/checkout/history"), "update": update} {
				if got := strings.Contains(text, "say-abort"); got != want {
					t.Errorf("the %s for %s has the button Abort: got %v, want %v", name, grant, got, want)
				}
			}
		})
	}
}

func TestLimitedAdminCannotReachOtherChannels(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, b := newPanelWithGrant(t, "admin:checkout+new")
		if _, err := e.store.Create(t.Context(), "search", []string{"index"}); err != nil {
			t.Fatal(err)
		}
		doc, _ := e.store.Document(t.Context(), "checkout")
		const plan = "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r1\nfirst: blue\n"
		for _, c := range []struct {
			path, field, value string
			want               int
		}{
			{"/create", "service", "index", http.StatusForbidden},
			{"/channels/checkout/edit", "service", "index", http.StatusForbidden},
			{"/channels/checkout/begin", "plan", plan + "deploy: {manual: true}\nadd: [index]", http.StatusForbidden},
			{"/channels/checkout/begin", "plan", planWithCommand, http.StatusForbidden},
			{"/create", "service", "mail", http.StatusSeeOther},
			{"/channels/checkout/begin", "plan", plan + "deploy: {manual: true}", http.StatusSeeOther},
		} {
			if got, body := b.post(c.path, url.Values{"at": {fmt.Sprint(doc.Revision)}, "name": {"new"}, "do": {"begin"}, c.field: {c.value}}); got != c.want {
				t.Errorf("%s with %q: got %d, want %d\n%s", c.path, c.value, got, c.want, body)
			} else if strings.Contains(c.value, "index") && !strings.Contains(body, "leave the service out") {
				t.Errorf("%s with %q: want a remedy, got\n%s", c.path, c.value, body)
			}
		}
	})
}

func TestNoRouteReachesAForeignService(t *testing.T) {
	const head = "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r2\nfirst: blue\n"
	const standIn = head + "deploy: {manual: true, version: a newer bluegreen (0.7.0 or later)}\n"
	comment := func(envelope string) string {
		return "# for bluegreen 0.7.0 or later: " + strconv.Quote(envelope) + "\n"
	}
	for name, c := range map[string]struct {
		path, field, value string
		want               int
	}{
		"a chosen service":      {"edit", "service", "payment", http.StatusForbidden},
		"a typed service":       {"edit", "others", "order, payment", http.StatusForbidden},
		"add":                   {"begin", "plan", head + "deploy: {manual: true}\nadd: [payment]", http.StatusForbidden},
		"add with an alias":     {"begin", "plan", head + "note: &x payment\ndeploy: {manual: true}\nadd: [*x]", http.StatusForbidden},
		"versions":              {"begin", "plan", head + "deploy: {manual: true, versions: {payment: v2}}", http.StatusUnprocessableEntity},
		"a controller":          {"begin", "plan", head + "deploy: {controller: {name: x, from: {payment: a}, to: {payment: b}}}", http.StatusForbidden},
		"remove":                {"begin", "plan", head + "deploy: {manual: true}\nremove: [payment]", http.StatusForbidden},
		"deploy.services":       {"begin", "plan", head + "deploy: {manual: true, services: [payment]}", http.StatusForbidden},
		"a stage":               {"begin", "plan", head + "deploy: {manual: true}\nstages: [{name: a, channel: search}]", http.StatusUnprocessableEntity},
		"a plan in a comment":   {"begin", "plan", comment("plan: "+strconv.Quote(head+"deploy: {manual: true}\nadd: [payment]")) + standIn, http.StatusSeeOther},
		"a member in a comment": {"begin", "plan", comment("joined: [payment]\nplan: "+strconv.Quote(head+"deploy: {manual: true}")) + standIn, http.StatusSeeOther},
		"undo":                  {"undo/1", "confirm", "checkout", http.StatusForbidden},
		"rollback":              {"say/rollback", "confirm", "checkout", http.StatusForbidden},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				e, b := newPanelWithGrant(t, "admin:checkout")
				last, err := release.NewRunner(e.store).Begin(t.Context(), planWithoutCommands+"remove: [payment]\n")
				if err != nil {
					t.Fatal(err)
				}
				e.changeReleaseState(last, func(s *record.State) { *s = record.State{Status: record.Completed} })
				_, leaveErr := e.store.Configure(t.Context(), "checkout", store.Basics{Services: []string{"order"}, WhenEmpty: sdk.UseOther})
				if _, err := e.store.Create(t.Context(), "search", []string{"payment"}); err != nil || leaveErr != nil {
					t.Fatal(err, leaveErr)
				}

				got, body := b.post("/channels/checkout/"+c.path, url.Values{"at": {fmt.Sprint(e.channelRevision())}, "do": {"begin"}, c.field: {c.value}})
				if got != c.want || got == http.StatusForbidden && !strings.Contains(body, "which has the service payment") {
					t.Errorf("got %d, want %d\n%s", got, c.want, body)
				}
				doc, _ := e.store.Document(t.Context(), "checkout")
				if added := e.releaseRecord().ParsedPlan().Add; doc.Has("payment") || len(added) > 0 {
					t.Errorf("got the services %v and a release that adds %v, want no payment", doc.Services, added)
				}
			})
		})
	}
}

func TestAlertStopsALaterReleaseOnlyWithAGrant(t *testing.T) {
	for grant, want := range map[string]bool{"alerts:checkout": true, "alerts:search": false} {
		memnet.Test(t, func(t *testing.T) {
			e, b := newPanelWithGrant(t, grant)
			b.postAlerts(alertMessage("firing", `"channel":"checkout"`, time.Now()))
			if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Minute)
			if doc, _ := e.store.Document(t.Context(), "checkout"); (doc.Zero != nil) != want {
				t.Errorf("%s: got the emergency stop %v, want one: %v", grant, doc.Zero, want)
			}
		})
	}
}

func FuzzParseGrant(f *testing.F) {
	for _, text := range []string{"admin", "alerts:a+b", "operator:", "operator:a+", "operator:a,b", "viewer:a", "admin:a b", ":a"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		g, err := auth.ParseGrant(text)
		if err == nil && (g.String() != text || strings.ContainsAny(text, " ,\n")) || strings.Contains(text, ":") && g.Role() > auth.Viewer {
			t.Errorf("%q: got %v with the role %v in all channels, and %v", text, g, g.Role(), err)
		}
	})
}
