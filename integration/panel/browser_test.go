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

// shared is the browser of all tests. Each page has separate cookies.
type shared struct {
	once sync.Once
	ctx  context.Context
	end  context.CancelFunc
	err  error
}

var chromium shared

func (s *shared) start() {
	path, err := FindChromium()
	if err != nil {
		s.err = err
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
	s.ctx, s.end = ctx, sync.OnceFunc(func() {
		// Ask the browser to exit. The library only kills the program that it has started, and on
		// Debian that is a script with the browser as its child.
		limited, cancel := context.WithTimeout(ctx, eventually.Limit)
		defer cancel()
		if s.err == nil {
			_ = chromedp.Cancel(limited) // the kill follows in any case
		}
		closed()
		freed()
	})
	s.err = chromedp.Run(ctx)
}

// window opens a window with a separate browser context. The library itself would open a tab, which
// needs an existing window.
func (s *shared) window() (target.ID, error) {
	ctx := cdp.WithExecutor(s.ctx, chromedp.FromContext(s.ctx).Browser)
	own, err := target.CreateBrowserContext().Do(ctx)
	if err != nil {
		return "", err
	}
	return target.CreateTarget("about:blank").WithBrowserContextID(own).WithNewWindow(true).Do(ctx)
}

func (s *shared) close() {
	if s.end != nil {
		s.end()
	}
}

// missing skips the test if this machine lacks a requirement, unless the requirements are
// mandatory.
func missing(t *testing.T, what string, err error) {
	t.Helper()
	if _, lacks := errors.AsType[*javabundle.MissingError](err); lacks && !javabundle.Required() {
		t.Skipf("%s NOT TESTED: %v\n(%s=1 makes this a failure)", what, err, javabundle.RequireEnv)
	}
	t.Fatal(err)
}

// page is a browser window with separate cookies.
type page struct {
	t    *testing.T
	base string
	ctx  context.Context

	mu      sync.Mutex
	errors  []string
	allowed []string
}

// open opens a window with a path of the panel.
func (e *testPanel) open(path string) *page {
	e.t.Helper()
	chromium.once.Do(chromium.start)
	if chromium.err != nil {
		missing(e.t, "THE PANEL IN A BROWSER", chromium.err)
	}
	id, err := chromium.window()
	if err != nil {
		e.t.Fatalf("a new window: %v", err)
	}
	ctx, cancel := chromedp.NewContext(chromium.ctx, chromedp.WithTargetID(id))
	p := &page{t: e.t, base: e.address, ctx: ctx}
	e.t.Cleanup(func() {
		p.checkErrors()
		cancel()
	})
	chromedp.ListenTarget(ctx, p.recordError)
	if err := chromedp.Run(ctx); err != nil { // the window exists as long as the context of its first run
		e.t.Fatalf("a new window: %v", err)
	}
	p.run(emulation.SetFocusEmulationEnabled(true), emulation.SetLocaleOverride().WithLocale("en-GB"))
	p.size(wide)
	p.visit(path)
	return p
}

func (p *page) run(actions ...chromedp.Action) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, eventually.Limit)
	defer cancel()
	if err := chromedp.Run(ctx, actions...); err != nil {
		p.t.Fatalf("the browser: %v", err)
	}
}

func (p *page) visit(path string) {
	p.t.Helper()
	p.run(chromedp.Navigate(p.base + path))
}

// Widths of windows on a desktop and on a phone.
const (
	wide   = 1400
	narrow = 390
)

func (p *page) size(width int64) {
	p.t.Helper()
	p.run(emulation.SetDeviceMetricsOverride(width, 900, 1, false))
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
	p.errors = append(p.errors, text)
}

// allowError allows the page to log errors that contain the text.
func (p *page) allowError(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.allowed = append(p.allowed, text)
}

// checkErrors fails the test for all errors that were not allowed.
func (p *page) checkErrors() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, text := range p.errors {
		if !slices.ContainsFunc(p.allowed, func(b string) bool { return strings.Contains(text, b) }) {
			p.t.Errorf("the browser has logged an error: %s", text)
		}
	}
}

// try evaluates an expression, which may be a promise. It returns an error while the page changes.
func (p *page) try(js string, result any) error {
	ctx, cancel := context.WithTimeout(p.ctx, eventually.Limit)
	defer cancel()
	return chromedp.Run(ctx, chromedp.Evaluate(js, result, func(e *runtime.EvaluateParams) *runtime.EvaluateParams { return e.WithAwaitPromise(true) }))
}

func (p *page) eval(js string, result any) {
	p.t.Helper()
	if err := p.try(js, result); err != nil {
		p.t.Fatalf("%.200s: %v", js, err)
	}
}

// wait polls an expression until it is true.
func (p *page) wait(what, js string) {
	p.t.Helper()
	p.until(what, func() (holds bool) {
		err := p.try("Boolean("+js+")", &holds)
		return err == nil && holds
	})
}

// until polls a condition.
func (p *page) until(what string, holds func() bool) {
	p.t.Helper()
	met := false
	defer func() {
		if !met {
			text := ""
			_ = p.try("location.href + '\\n' + document.body.innerText", &text)
			p.t.Logf("the page when the test ended: %s", text)
		}
	}()
	eventually.True(p.t, what, holds)
	met = true
}

// at returns a JavaScript expression for the element with a test ID.
func at(id string) string { return fmt.Sprintf(`document.querySelector('[data-testid="%s"]')`, id) }

// text returns the text of the element with a test ID.
func (p *page) text(id string) (text string) {
	p.t.Helper()
	p.eval("("+at(id)+"?.innerText ?? '')", &text)
	return text
}

// click clicks on an element that is visible and not covered. The check and the click are a single
// script, because the page changes by itself.
func (p *page) click(id string) {
	p.t.Helper()
	p.wait("something to click on as "+id, `((e) => {
		if (!e || document.readyState !== "complete") return false;
		e.scrollIntoView({block: "center"});
		const box = e.getBoundingClientRect();
		const there = document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2);
		if (!there || !e.contains(there)) return false;
		setTimeout(() => e.click());
		return true;
	})(`+at(id)+")")
}

// fill types a text into a field.
func (p *page) fill(id, text string) {
	p.t.Helper()
	p.wait("the field "+id, at(id))
	p.eval(at(id)+".focus()", nil)
	p.run(chromedp.KeyEvent(text))
}
