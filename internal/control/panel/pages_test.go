package panel

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/access"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/i18n"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/preview"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// allPages lists the pages with content, and two that do not exist.
var allPages = []string{
	"/", "/channels/checkout", "/channels/checkout/services/order", "/channels/checkout/history", "/channels/checkout/say/abort",
	"/messages", "/jobs", "/explain?channel=checkout", "/login", "/nothing", "/channels/nothing",
	"/create", "/channels/idle", "/channels/idle/edit", "/channels/idle/begin", "/channels/idle/move/activate?color=blue",
	"/channels/manual", "/channels/manual/move/share?color=blue", "/channels/manual/move/abort?color=blue", "/channels/manual/move/finish",
}

// allDataSourceOptions returns options for all data sources. Every name in their data is the argument name.
func allDataSourceOptions(name string) []Option {
	return []Option{
		WithMessages(func(context.Context) ([]state.Subscription, error) {
			group := state.ConsumerGroup{Members: sdk.Both(1), Neutral: 1, Strangers: 1, Backlog: 1}
			return []state.Subscription{{Service: name, Group: name, Topic: name, Channel: name, State: state.SubscriptionColoured, Base: group, Blue: group, Green: group, Problem: message.Text(name)}}, nil
		}),
		WithJobs(func(context.Context) ([]status.Job, error) {
			return []status.Job{{
				Service: name, Job: name, Schedule: name, Nobody: []message.Message{message.Text(name)}, Error: message.Text(name),
				Colors: []status.JobColor{{Color: sdk.Blue, Processes: 1}}, Items: []status.JobItem{{State: status.ItemRunning}, {State: status.ItemUnreadable}},
			}}, nil
		}),
		WithTraffic(func(context.Context) (state.Traffic, error) {
			return state.Traffic{
				Crossings: []state.Crossing{{Channel: "checkout", Reason: sdk.Reason(name), Count: 3}},
				Edges:     []state.Edge{{From: name, To: "order", Calls: sdk.Both[int64](1), Crossed: 1}, {From: "order", To: "payment"}, {From: "payment", To: "order"}, {From: name, To: "payment"}},
			}, nil
		}),
		WithExplain(func(context.Context, status.Question) ([]status.Explanation, error) {
			return []status.Explanation{{
				Caller: status.Caller{Service: name, Process: name}, Service: name, CarriedBy: message.Text(name), Behind: []message.Message{message.Text(name)}, Instances: []status.Instance{{Address: name}},
				Carried: []status.Decision{{Channel: name}}, Decision: status.Decision{Channel: name, Reason: sdk.Reason(name), From: sdk.Blue},
			}}, errors.New(name)
		}),
		WithServices(func(context.Context) ([]string, error) { return []string{name}, errors.New(name) }),
		WithRisks(func([]sdk.Report, []string) []preview.Risk {
			return []preview.Risk{{Field: name, Text: message.Text("close " + name), Mend: message.Text(name)}}
		}),
		WithLocalUser(name),
	}
}

const xssPayload = `"'><script>alert(1)</script><img src=x onerror=alert(2)>`

var (
	inlineScriptPattern    = regexp.MustCompile(`(?i)<script[^>]*>[^<]`)
	inlineAttributePattern = regexp.MustCompile(`(?i)<[^>]*\s(style|on[a-z]+)\s*=`)
	quotedValuePattern     = regexp.MustCompile(`="[^"]*"`)
)

// No page in either language contains anything that the content security policy forbids. Names
// from outside the panel are always escaped.
func TestPagesEscapeNamesAndHaveNoInlineCode(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e := newTestPanel(t, allDataSourceOptions(xssPayload)...)
		e.nameSuffix = xssPayload
		e.store = e.store.With(store.WithAuthor(xssPayload), store.WithNote(xssPayload))
		if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: xssPayload}); err != nil {
			t.Fatal(err)
		}
		if _, err := e.store.Finish(t.Context(), "checkout"); err != nil {
			t.Fatal(err)
		}
		e.beginRelease(func(s *record.State) { s.Status, s.Why = record.Failed, xssPayload })
		for _, name := range []string{"idle", "manual"} {
			if _, err := e.store.Create(t.Context(), name, []string{name}); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := e.store.With(store.WithForce(true), store.WithTimeout(0)).Activate(t.Context(), "manual", sdk.Release{ID: xssPayload}); err != nil {
			t.Fatal(err)
		}
		e.panel.backgroundRunner.Operations.Add(&state.Operation{Channel: "manual", Author: xssPayload, Status: state.StatusRunning, Text: message.Text(xssPayload)}) // has the button that stops it
		e.awaitPoll()
		for _, lang := range i18n.Languages {
			b := e.browser().withHeader("Accept-Language", lang)
			for _, path := range allPages {
				res, page := b.do(http.MethodGet, path, nil)
				if strings.Contains(page, `data-testid="failure"`) != strings.HasSuffix(path, "/nothing") {
					t.Errorf("%s: %s", path, res.Status)
				}
				if got := res.Header.Get("Content-Security-Policy"); got != access.ContentSecurityPolicy {
					t.Errorf("%s: policy %q", path, got)
				}
				if !strings.Contains(page, `<html lang="`+lang+`"`) {
					t.Errorf("%s is not in %s", path, lang)
				}
				if strings.Contains(page, xssPayload) || inlineScriptPattern.MatchString(page) || inlineAttributePattern.MatchString(quotedValuePattern.ReplaceAllString(page, `=""`)) {
					t.Errorf("%s in %s has a script or a style in it\n%s", path, lang, page)
				}
				if strings.Contains(page, "template:") || strings.Contains(page, "%!") {
					t.Errorf("%s in %s is broken\n%s", path, lang, page)
				}
			}
		}
		if page := e.browser().get("/channels/checkout"); strings.Count(page, "&lt;script&gt;") < 8 {
			t.Errorf("the names are not on the page: the test tries nothing\n%s", page)
		}
	})
}

func TestPageReportsMissingDataSource(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		for path, want := range map[string]string{
			"/messages": "without RocketMQ", "/jobs": "without jobs", "/explain": "without a registry", "/channels/checkout": "when processes report calls",
		} {
			if page := b.get(path); !strings.Contains(page, want) {
				t.Errorf("%s does not say %q\n%s", path, want, page)
			}
		}
	})
}

func TestPageShowsNacosOutageAndRecovers(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		b.get("/")
		e.memory.SetError(errors.New("nacos: no route to host"))
		b.awaitText("/", "no route to host")
		e.memory.SetError(nil)
		b.awaitText("/", "channel-checkout")
	})
}

func TestChannelIsFoundRightAfterItsCreation(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		e.awaitPoll()
		if _, err := e.store.Create(t.Context(), "search", []string{"index"}); err != nil {
			t.Fatal(err)
		}
		if res, body := b.do("GET", "/channels/search", nil); res.StatusCode != http.StatusOK {
			t.Errorf("got %s, want the page of the channel\n%s", res.Status, body)
		}
	})
}

// Each page and action of a mistyped channel says so, and names the channel that was meant.
func TestMistypedChannelGetsSuggestion(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		b := newTestPanel(t).browser()
		for _, route := range []string{
			"GET ", "GET /history", "GET /begin", "GET /edit", "GET /say/abort", "GET /override/health", "GET /undo/1", "GET /move/finish",
			"POST /begin", "POST /say/abort", "POST /say/promote", "POST /override/health",
		} {
			method, path, _ := strings.Cut(route, " ")
			res, body := b.do(method, "/channels/chekout"+path, url.Values{"at": {"1"}, "why": {"test"}})
			if res.StatusCode != http.StatusNotFound || !strings.Contains(body, "did you mean checkout?") {
				t.Errorf("%s: got %s\n%s", route, res.Status, body)
			}
		}
	})
}
