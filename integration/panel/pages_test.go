package panel

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"github.com/bluegreen-go/bluegreen/internal/control/panel"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// screenshotDirEnv is the environment variable with the directory for screenshots of all pages.
const screenshotDirEnv = "BLUEGREEN_SCREENSHOTS"

// sampleDataOptions returns options with sample data for messages, jobs and calls.
func sampleDataOptions() []panel.Option {
	return []panel.Option{
		panel.WithMessages(func(context.Context) ([]state.Subscription, error) {
			return []state.Subscription{
				{Service: "order", Group: "order-paid", Topic: "payments", Channel: "checkout", State: state.SubscriptionColoured, Blue: state.ConsumerGroup{Members: sdk.PerColor[int]{Blue: 2}}, Green: state.ConsumerGroup{Members: sdk.PerColor[int]{Green: 2}, Backlog: 1204}},
				{Service: "ledger", Group: "ledger", Topic: "payments", State: state.SubscriptionSingle, Base: state.ConsumerGroup{Neutral: 3, Strangers: 1}},
			}, nil
		}),
		panel.WithJobs(func(context.Context) ([]status.Job, error) {
			return []status.Job{
				{Service: "payment", Job: "settle", Schedule: "0 */5 * * * *", Colors: []status.JobColor{{Color: sdk.Green, Processes: 2, Runs: true}, {Color: sdk.Blue, Processes: 2}}, Items: []status.JobItem{{State: status.ItemRunning}, {}}},
				{Service: "order", Job: "expire", Schedule: "@hourly", Nobody: []message.Message{message.Text("ann holds it: stocktaking")}},
			}, nil
		}),
		panel.WithTraffic(func(context.Context) (state.Traffic, error) {
			return state.Traffic{
				Crossings: []state.Crossing{{Channel: "checkout", Reason: sdk.Corrected, Count: 3}},
				Edges: []state.Edge{
					{From: "gateway", To: "order", Calls: sdk.PerColor[int64]{Blue: 10, Green: 90}}, {From: "order", To: "payment", Calls: sdk.PerColor[int64]{Blue: 10, Green: 90}, Crossed: 3},
					{From: "payment", To: "ledger", Neutral: 100},
				},
			}, nil
		}),
		panel.WithExplain(func(_ context.Context, q status.Question) ([]status.Explanation, error) {
			return []status.Explanation{{
				Caller: status.Caller{Service: "order", Color: sdk.Blue}, Service: cmp.Or(q.To, "payment"), Instances: []status.Instance{{Address: "10.0.0.7:20000", Color: sdk.Blue}},
				Decision: status.Decision{Channel: "checkout", Color: sdk.Blue, From: sdk.Blue},
			}}, nil
		}),
	}
}

// TestPageLayoutAndAccessibility checks the usability of each page during a release: it must fit
// into the width of the window, and axe-core must find no problem.
func TestPageLayoutAndAccessibility(t *testing.T) {
	e := newTestPanel(t, sampleDataOptions()...)
	e.startRelease(strings.Replace(manualPlan, "gates: [", "gates: [{name: health, health: {off: true}}, ", 1)) // the pages show the verdict all the same
	p := e.openPage("/channels/checkout")
	for seen := int64(0); e.releaseRecord().State.At < 5; { // until the share is 10
		p.awaitOperatorPromptOrEnd(seen)
		seen = e.releaseRecord().Revision
		p.click("say-promote")
		p.click("go")
		p.awaitOperatorPromptOrEnd(seen)
	}
	e.sendTraffic()
	e.createExtraChannels()
	pages := []struct{ name, path string }{
		{"channels", "/"}, {"history", "/channels/checkout/history"},
		{"abort", "/channels/checkout/say/abort"}, {"messages", "/messages"}, {"jobs", "/jobs"}, {"explain", "/explain?channel=checkout&to=payment"},
		{"undo", fmt.Sprintf("/channels/checkout/undo/%d", e.lastUndoableRevision())},
		{"create", "/create"}, {"edit", "/channels/idle/edit"}, {"begin", "/channels/idle/begin"}, {"idle", "/channels/idle"},
		{"by-hand", "/channels/shop"}, {"move-share", "/channels/shop/move/share?color=blue"}, {"move-abort", "/channels/shop/move/abort?color=blue"},
	}
	for _, lang := range []string{"en", "zh"} {
		p.visit("/preferences?lang=" + lang)
		for _, l := range pages {
			p.visit(l.path)
			p.checkLayouts(l.name, lang)
		}
	}
	for _, lang := range []string{"en", "zh"} { // last, because the processes report their load late
		p.visit("/preferences?lang=" + lang)
		for _, l := range []struct{ name, path string }{
			{"release", "/channels/checkout"}, {"service", "/channels/checkout/services/order"}, {"worse", "/"}, {"promote", "/channels/checkout/say/promote"},
		} {
			p.visit(l.path)
			p.awaitExpression("the verdict finds the failing colour", elementByTestID("health")+`?.classList.contains("worse")`)
			if l.name == "release" || l.name == "service" {
				p.awaitExpression("the charts have durations", elementByTestID("chart-p99"))
			}
			p.checkLayouts(l.name, lang)
			p.setWidth(phoneWidth)
			p.awaitExpression(l.name+": a phone shows the verdict without scrolling", fmt.Sprintf("%s.getBoundingClientRect().bottom + scrollY < %d", elementByTestID("health"), phoneHeight))
		}
	}
}

// phoneHeight is the height of the page in the browser of a small phone.
const phoneHeight = 550

// sendTraffic lets all processes handle requests until the test ends. Blue fails every fifth one.
func (e *testPanel) sendTraffic() {
	e.mu.Lock()
	defer e.mu.Unlock()
	var senders sync.WaitGroup
	e.t.Cleanup(senders.Wait)
	for _, client := range e.clients {
		color, tracer := client.Identity().Color, tracing.New(client)
		requests := sdk.PerColor[int]{Blue: 10, Green: 90}.Of(color)
		senders.Go(func() {
			for tick := time.Tick(250 * time.Millisecond); e.t.Context().Err() == nil; <-tick {
				for i := range requests {
					_, trail := tracer.Receive(e.t.Context(), "", false)
					trail.Open(client.Activity())
					trail.SetOperation("", "Buy")
					client.Activity().Counter("checkout").Drew(color)
					if color == sdk.Blue && i%5 == 0 {
						trail.Fail()
					}
					trail.Close()
				}
			}
		})
	}
}

// createExtraChannels creates an idle channel, and one that is moved by hand.
func (e *testPanel) createExtraChannels() {
	e.t.Helper()
	for _, c := range sdk.Colors {
		if err := e.startProcess("cart", c, "v1"); err != nil {
			e.t.Fatal(err)
		}
	}
	for name, services := range map[string][]string{"idle": serviceNames, "shop": {"cart"}} {
		if _, err := e.store.Create(e.t.Context(), name, services); err != nil {
			e.t.Fatal(err)
		}
	}
	if _, err := e.store.Activate(e.t.Context(), "shop", sdk.Release{ID: "s1", Stable: sdk.Green}); err != nil {
		e.t.Fatal(err)
	}
}

// checkLayouts checks a page at the widths of a desktop and of a phone, with the light and the dark
// theme.
func (p *page) checkLayouts(name, lang string) {
	p.t.Helper()
	for _, width := range []int64{phoneWidth, desktopWidth} {
		p.setWidth(width)
		wider := 0
		if p.eval("document.documentElement.scrollWidth - innerWidth", &wider); wider > 0 {
			p.t.Errorf("%s in %s is %d pixels wider than a window of %d", name, lang, wider, width)
		}
		p.checkAbortButtonPosition(name)
		for _, theme := range []string{"light", "dark"} {
			p.setTheme(theme)
			variant := fmt.Sprintf("%s-%s-%d-%s", name, lang, width, theme)
			p.saveScreenshot(variant + ".png")
			if lang == "en" && (width == desktopWidth || theme == "light") { // the colours do not depend on the width
				p.checkAccessibility(variant)
			}
		}
	}
}

// checkAbortButtonPosition checks that the abort button is at the top right, also at the end of the
// page.
func (p *page) checkAbortButtonPosition(name string) {
	p.t.Helper()
	if !slices.Contains([]string{"release", "service", "history", "by-hand"}, name) {
		return
	}
	p.awaitExpression(name+": the abort button is at the top right", `(() => {
		scrollTo(0, document.body.scrollHeight);
		const box = document.querySelector("#abort a").getBoundingClientRect();
		scrollTo(0, 0);
		return box.top >= 0 && box.top < 200 && innerWidth - box.right < 60;
	})()`)
}

// TestCSPViolationsAreDetected checks that a violation of the panel's content security policy
// counts as an error of the page.
func TestCSPViolationsAreDetected(t *testing.T) {
	const refusal = "Content Security Policy"
	p := newTestPanel(t).openPage("/")
	p.allowError(refusal)
	p.eval(`document.body.append(Object.assign(document.createElement("script"), {textContent: "window.ran = true"}))`, nil)
	p.awaitCondition("the browser refuses a script in the page", func() bool {
		p.mu.Lock()
		defer p.mu.Unlock()
		return slices.ContainsFunc(p.loggedErrors, func(text string) bool { return strings.Contains(text, refusal) })
	})
}

// lastUndoableRevision returns the last revision with rules that differ from the current ones.
func (e *testPanel) lastUndoableRevision() int64 {
	e.t.Helper()
	all, err := status.History(e.t.Context(), e.store, "checkout")
	if err != nil {
		e.t.Fatal(err)
	}
	doc, err := e.store.Document(e.t.Context(), "checkout")
	if err != nil {
		e.t.Fatal(err)
	}
	for _, h := range slices.Backward(all) {
		if _, err := e.store.Undone(e.t.Context(), doc, h.Revision); err == nil && h.Revision < doc.Revision-1 {
			return h.Revision
		}
	}
	e.t.Fatal("nothing can be undone")
	return 0
}

// setTheme sets the colour scheme that the system of the reader prefers.
func (p *page) setTheme(name string) {
	p.t.Helper()
	p.send(emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: name}}})
}

// saveScreenshot saves a screenshot if the environment requests it.
func (p *page) saveScreenshot(name string) {
	p.t.Helper()
	folder := os.Getenv(screenshotDirEnv)
	if folder == "" {
		return
	}
	png := p.run(chromedp.FullScreenshot(100))
	if err := os.WriteFile(filepath.Join(folder, name), png, 0o600); err != nil {
		p.t.Error(err)
	}
}

// checkAccessibility fails the test for all problems that axe-core finds.
func (p *page) checkAccessibility(what string) {
	p.t.Helper()
	script, err := loadAxeScript()
	if err != nil {
		skipOrFail(p.t, "ACCESSIBILITY", err)
	}
	var found []accessibilityViolation
	p.eval("window.axe !== undefined || (() => {"+script+"})() || true", nil)
	p.eval(`axe.run({resultTypes: ["violations"]}).then((r) => r.violations)`, &found)
	for _, f := range found {
		p.t.Errorf("%s: %s", what, f)
	}
}
