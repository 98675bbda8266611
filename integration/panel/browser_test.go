package panel

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/cdproto/target"
	"github.com/chromedp/chromedp"

	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// sharedBrowser is the browser of all tests. Each page has separate cookies.
type sharedBrowser struct {
	startOnce sync.Once
	ctx       context.Context
	shutdown  context.CancelFunc
	startErr  error
}

var chromium sharedBrowser

func (s *sharedBrowser) start() {
	path, err := FindChromium()
	if err != nil {
		s.startErr = err
		return
	}
	// Without explicit options for the user data directory and the sandbox, the library creates a
	// new directory, and disables the sandbox only for root.
	allocator, freed := chromedp.NewExecAllocator(context.Background(),
		chromedp.ExecPath(path), chromedp.Headless, chromedp.DisableGPU, chromedp.NoFirstRun, chromedp.WSURLReadTimeout(eventually.Limit),
		chromedp.Flag("disable-quic", true), chromedp.Flag("disable-background-networking", true),
		chromedp.Flag("disable-component-update", true), chromedp.Flag("disable-sync", true),
		chromedp.Flag("disable-dev-shm-usage", true), chromedp.Flag("disable-renderer-backgrounding", true),
		chromedp.Flag("disable-background-timer-throttling", true), chromedp.Flag("disable-backgrounding-occluded-windows", true),
	)
	quiet := func(string, ...any) {} // the library does not know all events of a newer browser
	ctx, closed := chromedp.NewContext(allocator, chromedp.WithErrorf(quiet), chromedp.WithLogf(quiet))
	s.ctx, s.shutdown = ctx, sync.OnceFunc(func() {
		// Ask the browser to exit. The library only kills the program that it has started, and on
		// Debian that is a script with the browser as its child.
		limited, cancel := context.WithTimeout(ctx, eventually.Limit)
		defer cancel()
		if s.startErr == nil {
			_ = chromedp.Cancel(limited) // the kill follows in any case
		}
		closed()
		freed()
	})
	s.startErr = chromedp.Run(ctx)
}

// openWindow opens a window with a separate browser context. The library itself would open a tab, which
// needs an existing window.
func (s *sharedBrowser) openWindow() (target.ID, error) {
	ctx := cdp.WithExecutor(s.ctx, chromedp.FromContext(s.ctx).Browser)
	own, err := target.CreateBrowserContext().Do(ctx)
	if err != nil {
		return "", err
	}
	return target.CreateTarget("about:blank").WithBrowserContextID(own).WithNewWindow(true).Do(ctx)
}

func (s *sharedBrowser) close() {
	if s.shutdown != nil {
		s.shutdown()
	}
}

// skipOrFail skips the test if this machine lacks a requirement, unless the requirements are
// mandatory.
func skipOrFail(t *testing.T, what string, err error) {
	t.Helper()
	if _, lacks := errors.AsType[*javabundle.MissingError](err); lacks && !javabundle.IsSkipForbidden() {
		t.Skipf("%s NOT TESTED: %v\n(set %s=1 to fail instead of skipping)", what, err, javabundle.ForbidSkipEnv)
	}
	t.Fatal(err)
}

// page is a browser window with separate cookies.
type page struct {
	t       *testing.T
	baseURL string
	ctx     context.Context

	mu            sync.Mutex
	loggedErrors  []string
	allowedErrors []string
}

// openPage opens a window with a path of the panel.
func (e *testPanel) openPage(path string) *page {
	e.t.Helper()
	chromium.startOnce.Do(chromium.start)
	if chromium.startErr != nil {
		skipOrFail(e.t, "THE PANEL IN A BROWSER", chromium.startErr)
	}
	id, err := chromium.openWindow()
	if err != nil {
		e.t.Fatalf("a new window: %v", err)
	}
	return e.attachPage(id, path)
}

// attachPage loads a path of the panel in an empty window or tab.
func (e *testPanel) attachPage(id target.ID, path string) *page {
	e.t.Helper()
	ctx, cancel := chromedp.NewContext(chromium.ctx, chromedp.WithTargetID(id))
	p := &page{t: e.t, baseURL: e.address, ctx: ctx}
	e.t.Cleanup(func() {
		p.checkErrors()
		cancel()
	})
	chromedp.ListenTarget(ctx, p.recordError)
	if err := chromedp.Run(ctx); err != nil { // the window exists as long as the context of its first run
		e.t.Fatalf("a new window: %v", err)
	}
	p.runActions(emulation.SetFocusEmulationEnabled(true), emulation.SetLocaleOverride().WithLocale("en-GB"))
	p.setWidth(desktopWidth)
	p.visit(path)
	return p
}

func (p *page) runActions(actions ...chromedp.Action) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, eventually.Limit)
	defer cancel()
	if err := chromedp.Run(ctx, actions...); err != nil {
		p.t.Fatalf("the browser: %v", err)
	}
}

func (p *page) visit(path string) {
	p.t.Helper()
	p.runActions(chromedp.Navigate(p.baseURL + path))
}

// Widths of windows on a desktop and on a phone.
const (
	desktopWidth = 1400
	phoneWidth   = 390
)

func (p *page) setWidth(width int64) {
	p.t.Helper()
	p.runActions(emulation.SetDeviceMetricsOverride(width, 900, 1, false))
}

// recordError stores the errors that the page logs.
func (p *page) recordError(ev any) {
	text := ""
	switch ev := ev.(type) {
	case *runtime.EventExceptionThrown:
		text = ev.ExceptionDetails.Error()
	case *runtime.EventConsoleAPICalled:
		if ev.Type == runtime.APITypeError || ev.Type == runtime.APITypeAssert {
			text = fmt.Sprint("console: ", string(ev.Args[0].Value))
		}
	case *log.EventEntryAdded:
		if ev.Entry.Level == log.LevelError {
			text = cmp.Or(ev.Entry.URL, "page") + ": " + ev.Entry.Text
		}
	}
	if text == "" {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.loggedErrors = append(p.loggedErrors, text)
}

// allowError allows the page to log errors that contain the text.
func (p *page) allowError(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.allowedErrors = append(p.allowedErrors, text)
}

// checkErrors fails the test for all errors that were not allowed.
func (p *page) checkErrors() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, text := range p.loggedErrors {
		if !slices.ContainsFunc(p.allowedErrors, func(b string) bool { return strings.Contains(text, b) }) {
			p.t.Errorf("the browser has logged an error: %s", text)
		}
	}
}

// tryEval evaluates an expression, which may be a promise. It returns an error while the page changes.
func (p *page) tryEval(js string, result any) error {
	ctx, cancel := context.WithTimeout(p.ctx, eventually.Limit)
	defer cancel()
	return chromedp.Run(ctx, chromedp.Evaluate(js, result, func(e *runtime.EvaluateParams) *runtime.EvaluateParams { return e.WithAwaitPromise(true) }))
}

func (p *page) eval(js string, result any) {
	p.t.Helper()
	if err := p.tryEval(js, result); err != nil {
		p.t.Fatalf("%.200s: %v", js, err)
	}
}

// awaitExpression polls an expression until it is true.
func (p *page) awaitExpression(what, js string) {
	p.t.Helper()
	p.awaitCondition(what, func() (holds bool) {
		err := p.tryEval("Boolean("+js+")", &holds)
		return err == nil && holds
	})
}

// awaitCondition polls a condition.
func (p *page) awaitCondition(what string, holds func() bool) {
	p.t.Helper()
	met := false
	defer func() {
		if !met {
			text := ""
			_ = p.tryEval("location.href + '\\n' + document.body.innerText", &text)
			p.t.Logf("the page when the test ended: %s", text)
		}
	}()
	eventually.True(p.t, what, holds)
	met = true
}

// elementByTestID returns a JavaScript expression for the element with a test ID.
func elementByTestID(id string) string {
	return fmt.Sprintf(`document.querySelector('[data-testid="%s"]')`, id)
}

// elementText returns the text of the element with a test ID.
func (p *page) elementText(id string) (text string) {
	p.t.Helper()
	p.eval("("+elementByTestID(id)+"?.innerText ?? '')", &text)
	return text
}

// click clicks on an element that is visible and not covered. The check and the click are a single
// script, because the page changes by itself.
func (p *page) click(id string) {
	p.t.Helper()
	p.awaitExpression("something to click on as "+id, `((e) => {
		if (!e || document.readyState !== "complete") return false;
		e.scrollIntoView({block: "center"});
		const box = e.getBoundingClientRect();
		const there = document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2);
		if (!there || !e.contains(there)) return false;
		setTimeout(() => e.click());
		return true;
	})(`+elementByTestID(id)+")")
}

// fillField types a text into a field.
func (p *page) fillField(id, text string) {
	p.t.Helper()
	p.awaitExpression("the field "+id, elementByTestID(id))
	p.eval(elementByTestID(id)+".focus()", nil)
	p.runActions(chromedp.KeyEvent(text))
}
