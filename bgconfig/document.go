package bgconfig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/nacos/attempt"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/internal/rules/follow"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

const (
	// firstReadTimeout is how long the first read is repeated after an error.
	firstReadTimeout = 5 * time.Second
	// reloadTimeout is the time after which the process reports that a reload hangs.
	reloadTimeout = 30 * time.Second
)

// Document is a configuration document as the colour of this process has it. Its methods may be called
// concurrently.
type Document struct {
	ctx    context.Context // ends when the document is no longer followed
	close  context.CancelFunc
	client *sdk.Client
	loader loader

	isDetached atomic.Bool // its source is closed

	firstResult    chan struct{} // closed when the document has content or startErr
	setFirstResult func()
	firstErrorAt   time.Time

	applying sync.Mutex // held while the application gets content
	refused  *offer     // guarded by applying; nil unless the application has refused the last offer

	mu         sync.Mutex
	content    string
	hasContent bool
	startErr   error
	handler    handler
	announced  string // the content that handler.notify knows
	report     appconfig.Reader
}

// handler passes content to the application. Each function may be nil.
type handler struct {
	accept func(content string) error // before the content is in use; nil: the application cannot reload
	notify func(content string)       // after that
}

// offer is content that the application should use.
type offer struct {
	content string
	pin     string // "": the content is the original
	fence   int64  // a new fence repeats a refused offer
}

func newDocument(p *process, name appconfig.Name, source sdk.Source) *Document {
	d := &Document{client: p.client, loader: loader{process: p, name: name}, firstResult: make(chan struct{}), report: appconfig.Reader{Name: name}}
	d.ctx, d.close = context.WithCancel(p.ctx)
	d.setFirstResult = sync.OnceFunc(func() { close(d.firstResult) })
	d.loader.follower = follow.New(follow.Config{
		Source: source, Logger: p.client.Logger(), RetryFirst: firstRetryDelay, RetryMax: maxRetryDelay,
		Apply: func(map[string][]string) bool { d.loader.isCurrent = false; return true }, // pushes may arrive out of order
		Read:  d.reconcile, Done: d.finishRound,
	})
	return d
}

// Content returns the content that is in use.
func (d *Document) Content() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.content
}

// Reload calls apply with the present content and returns its error. From then on, it calls apply
// with each new content, one call at a time, and a release need not restart the process. A second
// call replaces the function; apply itself must not call Reload.
//
// When apply returns nil, the whole content must be in effect. An error or a panic refuses the content,
// and stops a release before the colour has traffic. The SDK neither logs nor reports that error,
// because it may quote values.
func (d *Document) Reload(apply func(content string) error) error {
	d.applying.Lock()
	defer d.applying.Unlock()
	err := apply(d.Content())
	if err != nil {
		report := d.snapshot()
		d.refused = &offer{d.Content(), report.Runs, report.Fence}
		d.update(func() { d.report.Problem = appconfig.Refused })
	}
	d.setHandler(handler{accept: apply})
	return err
}

func (d *Document) setHandler(h handler) {
	d.update(func() { d.handler, d.report.CanReload = h, h.accept != nil })
	d.loader.follower.Poll()
}

// update calls change under the lock, and makes the client check the report.
func (d *Document) update(change func()) {
	d.mu.Lock()
	change()
	d.mu.Unlock()
	d.client.Recheck()
}

func (d *Document) snapshot() appconfig.Reader {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.report
}

// section returns the entry for the process report. An edit between releases does not change it.
func (d *Document) section() any {
	switch report := d.snapshot(); {
	case d.ctx.Err() != nil:
		return nil
	case report.Fence == 0:
		return appconfig.Reader{Name: report.Name, CanReload: report.CanReload}
	default:
		return report
	}
}

// awaitContent blocks until the document has content, or its first reads have failed.
func (d *Document) awaitContent() error {
	select {
	case <-d.firstResult:
	case <-d.ctx.Done():
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.hasContent {
		return nil
	}
	return fmt.Errorf("bgconfig: cannot read document %s: %w", d.loader.name, cmp.Or(d.startErr, d.ctx.Err()))
}

// finishRound ends the wait for the first content if reads keep failing.
func (d *Document) finishRound(err error) {
	if err == nil {
		return
	}
	if d.firstErrorAt.IsZero() {
		d.firstErrorAt = time.Now()
	}
	if time.Since(d.firstErrorAt) >= firstReadTimeout {
		d.update(func() { d.startErr = err })
		d.setFirstResult()
	}
}

// reconcile gives the application the content of its colour.
func (d *Document) reconcile(ctx context.Context, _ bool) error {
	l, pins := &d.loader, d.loader.process.pins.state.Load()
	if pins == nil {
		return nil
	} else if pins.err != nil {
		return pins.err
	}
	if d.isDetached.Load() {
		d.reportDetached(pins)
		return nil
	}
	runs := d.snapshot().Runs
	if runs != "" && runs != appconfig.Hash(l.original) { // the end of the release must not depend on a push
		l.isCurrent = false
	}
	originalErr := l.refreshOriginal(ctx)
	if pins.isAssumed && originalErr == nil { // new code that starts with the original would keep it until a restart
		if pins = l.process.pins.awaitRules(ctx); pins.err != nil {
			return pins.err
		}
	}
	next := offer{l.original, pins.HashOf(l.name), pins.Fence}
	var err error
	if next.pin != "" { // also if the process keeps its content, so that its successor can start without Nacos
		next.content, err = l.loadCopy(ctx, pins.channel, next.pin)
	} else if !l.hasOriginal || runs != "" {
		err = originalErr // an outdated original must not replace the released content
	}
	d.applying.Lock()
	defer d.applying.Unlock()
	switch {
	case err != nil:
		d.setResult(next, appconfig.Unreadable)
	case !d.needsRestart(next, pins):
		d.setResult(next, d.apply(ctx, next))
		d.setFirstResult()
	case runs == "": // the process still follows edits of the original
		d.apply(ctx, offer{content: l.original})
		fallthrough
	default:
		d.setResult(next, "")
	}
	return errors.Join(originalErr, err)
}

// detach stops the reads of a document. It keeps its content and its entry in the report.
func (d *Document) detach() {
	d.isDetached.Store(true)
	d.setHandler(handler{})
	d.update(func() { d.startErr = nacos.ErrClosed })
	d.setFirstResult()
}

func (d *Document) reportDetached(pins *pinState) {
	d.update(func() {
		d.report.Fence, d.report.Wants, d.report.Original = pins.Fence, pins.HashOf(d.loader.name), ""
		if pins.Fence == 0 {
			d.report.Runs = ""
		}
	})
}

// needsRestart reports whether only a new process may use the offered content.
func (d *Document) needsRestart(next offer, pins *pinState) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	isDeployment := pins.Fence > 0 && d.hasContent && next.pin != d.report.Runs && next.content != d.content
	return isDeployment && (d.handler.accept == nil || slices.Contains(pins.Restarts, d.client.Identity().Service))
}

func (d *Document) setResult(next offer, problem appconfig.Problem) {
	original := ""
	if next.pin != "" {
		original = appconfig.Hash(d.loader.original)
	}
	d.update(func() {
		d.report.Fence, d.report.Wants, d.report.Original, d.report.Problem = next.fence, next.pin, original, problem
	})
}

// apply passes an offer to the application, and returns the problem, if any. The caller holds applying.
func (d *Document) apply(ctx context.Context, next offer) appconfig.Problem {
	if d.refused != nil && *d.refused == next {
		return appconfig.Refused
	}
	mustRepeat := d.refused != nil // the application may have applied a part of the refused content
	done := make(chan error, 1)
	go func() {
		// Run recovers from a panic, and does not delay a shutdown.
		_, err := attempt.Run(ctx, func() (struct{}, error) { return struct{}{}, d.deliver(next, mustRepeat) })
		done <- err
	}()
	var err error
	select {
	case err = <-done:
	case <-time.After(reloadTimeout):
		d.client.Logger().Error("bluegreen: the reload of a configuration document hangs; restart this process", "document", d.loader.name.String())
		d.setResult(next, appconfig.Hangs)
		err = <-done
	}
	if d.refused = nil; err == nil || ctx.Err() != nil {
		return ""
	}
	d.refused = &next
	d.client.Logger().Warn("bluegreen: the application has refused a configuration document", "document", d.loader.name.String(), "hash", appconfig.Hash(next.content))
	return appconfig.Refused
}

// deliver calls the handler if the content is new to it.
func (d *Document) deliver(next offer, mustRepeat bool) error {
	d.mu.Lock()
	h, isNew := d.handler, d.hasContent && next.content != d.content
	d.mu.Unlock()
	if h.accept != nil && (isNew || mustRepeat) {
		if err := h.accept(next.content); err != nil {
			return err
		}
	}
	d.mu.Lock()
	d.content, d.hasContent = next.content, true
	mustNotify := h.notify != nil && (d.announced != next.content || mustRepeat)
	if mustNotify {
		d.announced = next.content
	}
	d.mu.Unlock()
	if mustNotify {
		d.setFirstResult() // the listener may call GetConfig
		h.notify(next.content)
	}
	d.update(func() { d.report.Runs = next.pin })
	return nil
}
