package panel

import (
	"cmp"
	"context"
	"encoding/json"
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
		chromedp.ExecPath(path), chromedp.Headless, chromedp.DisableGPU, chromedp.NoFirstRun,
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
	s.startErr = chromedp.Do(ctx)
}

// openWindow opens a window with a separate browser context. The library itself would open a tab, which
// needs an existing window.
func (s *sharedBrowser) openWindow() (target.ID, error) {
	own, err := chromedp.CallBrowser(s.ctx, target.CreateBrowserContext, target.CreateBrowserContextParams{})
	if err != nil {
		return "", err
	}
	window, err := chromedp.CallBrowser(s.ctx, target.CreateTarget, target.CreateTargetParams{URL: "about:blank", BrowserContextID: own.BrowserContextID, NewWindow: new(true)})
	return window.TargetID, err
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
	if err := chromedp.Listen(ctx, p.recordError); err != nil { // the window exists as long as the context of its first run
		e.t.Fatalf("a new window: %v", err)
	}
	p.send(emulation.SetFocusEmulationEnabled, emulation.SetFocusEmulationEnabledParams{Enabled: true})
	p.send(emulation.SetLocaleOverride, emulation.SetLocaleOverrideParams{Locale: "en-GB"})
	p.setWidth(desktopWidth)
	p.visit(path)
	return p
}

func (p *page) run[T any](action chromedp.Action[T]) T {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, eventually.Limit)
	defer cancel()
	result, err := chromedp.Run(ctx, action)
	if err != nil {
		p.t.Fatalf("the browser: %v", err)
	}
	return result
}

// send sends a command of the DevTools protocol.
func (p *page) send[P, R any](command cdp.Command[P, R], params P) {
	p.t.Helper()
	p.run(func(ctx context.Context, t *chromedp.Target) (R, error) { return cdp.Call(ctx, t, command, params) })
}

func (p *page) visit(path string) {
	p.t.Helper()
	p.run(chromedp.Navigate(p.baseURL + path))
}

// Widths of windows on a desktop and on a phone.
const (
	desktopWidth = 1400
	phoneWidth   = 390
)

func (p *page) setWidth(width int64) {
	p.t.Helper()
	p.run(chromedp.EmulateViewport(width, 900))
}

// recordError stores the errors that the page logs.
func (p *page) recordError(ev any) {
	text := ""
	switch ev := ev.(type) {
	case *runtime.EventExceptionThrown:
		text = (&chromedp.ExceptionError{ExceptionDetails: ev.ExceptionDetails}).Error()
	case *runtime.EventConsoleAPICalled:
		if ev.Type == runtime.ConsoleAPICalledTypeError || ev.Type == runtime.ConsoleAPICalledTypeAssert {
			text = fmt.Sprint("console: ", string(ev.Args[0].Value))
		}
	case *log.EventEntryAdded:
		if ev.Entry.Level == log.EntryLevelError {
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
	value, err := chromedp.Run(ctx, chromedp.Evaluate[[]byte](js, chromedp.EvalAwaitPromise))
	switch {
	case err != nil || result == nil:
		return err
	case string(value) == "null":
		return chromedp.ErrJSNull
	}
	return json.Unmarshal(value, result)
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
	p.run(chromedp.KeyEvent(text))
}
