package panel

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/render"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const planWithCommand = `apiVersion: bluegreen/v1
channel: checkout
release: r1
first: blue
deploy: {manual: true}
ramp: {steps: [10], hold: 1h}
gates: [{name: errors, command: "true"}]
`

// testPanel is a panel with a backend in memory and simulated processes, which only send reports.
type testPanel struct {
	t                *testing.T
	memory           *store.Memory
	store            *store.Store
	panel            *Panel
	server           *memnet.Server
	deploymentCounts [3]atomic.Int64 // deployments, by colour
	nameSuffix       string          // suffix of the version and the host that the processes report

	reportMu sync.Mutex // keeps an older report from replacing a newer one
}

// convergingBackend is a backend whose processes follow each publish at once.
type convergingBackend struct {
	*store.Memory
	panel *testPanel
}

// Publish implements [store.Backend].
func (o convergingBackend) Publish(ctx context.Context, dataID, content, old string) error {
	err := o.Memory.Publish(ctx, dataID, content, old)
	if err == nil && (dataID == sdk.ChannelDataID("checkout") || dataID == catalog.Index) {
		o.panel.reportCurrentRules()
	}
	return err
}

// Load implements [store.Backend]. It takes time, so that each poll starts later than the previous one.
func (o convergingBackend) Load(ctx context.Context, dataID string) (string, error) {
	pause.For(ctx, time.Microsecond)
	return o.Memory.Load(ctx, dataID)
}

// withPanel runs a test on the virtual clock, with a panel that has no options.
func withPanel(t *testing.T, test func(*testing.T, *testPanel, *browser)) {
	memnet.Test(t, func(t *testing.T) {
		e := newTestPanel(t)
		test(t, e, e.browser())
	})
}

// newTestPanel creates the channel checkout with the services order and payment, with two processes
// each, and serves the panel.
func newTestPanel(t *testing.T, opts ...Option) *testPanel {
	t.Helper()
	e := &testPanel{t: t, memory: store.NewMemory()}
	e.store = store.New(convergingBackend{e.memory, e}, store.WithAuthor("ann"), store.WithSettle(0), store.WithQuiet(0))
	if _, err := e.store.Create(t.Context(), "checkout", []string{"order", "payment"}); err != nil {
		t.Fatal(err)
	}
	p, err := New(e.store, append([]Option{WithoutLogin(), WithLogger(slog.New(slog.DiscardHandler))}, opts...)...)
	if err != nil {
		t.Fatal(err)
	}
	e.panel = p
	e.server = memnet.NewServer(t, p)
	t.Cleanup(p.Close)
	return e
}

// reportCurrentRules makes all processes follow the current rules of the channel.
func (e *testPanel) reportCurrentRules() {
	e.reportMu.Lock()
	defer e.reportMu.Unlock()
	ctx := context.Background()
	text, err := e.memory.Load(ctx, sdk.ChannelDataID("checkout"))
	if err != nil || text == "" {
		return
	}
	ch, err := sdk.ParseChannel(text)
	if err != nil {
		e.t.Error(err)
		return
	}
	for i, service := range []string{"order", "payment"} {
		for _, c := range sdk.Colors {
			r := newReport(ch, sdk.DocumentHash(text), service, c, i, e.nameSuffix)
			if n := e.deploymentCounts[c].Load(); n > 0 {
				r.Identity.Boot += fmt.Sprint("-", n)
				r.Identity.Version, r.Identity.Start = "v2", time.Now()
			}
			e.memory.PutAgent(r)
		}
	}
}

// deploy restarts the processes of a colour with new code.
func (e *testPanel) deploy(c sdk.Color) {
	e.t.Helper()
	old, err := e.store.Agents(e.t.Context())
	if err != nil {
		e.t.Fatal(err)
	}
	e.deploymentCounts[c].Add(1)
	for _, r := range old {
		if r.Identity.Color == c {
			e.memory.RemoveAgent(r.Identity.Boot)
		}
	}
	e.reportCurrentRules()
}

func newReport(ch *sdk.Channel, hash, service string, c sdk.Color, n int, name string) sdk.Report {
	return sdk.Report{
		Identity: sdk.Identity{Service: service, Color: c, Version: "v1" + name, Host: "h" + name, PID: n, Boot: fmt.Sprintf("%s-%s-%d", service, c, n)},
		Seq:      10 * ch.Revision, At: time.Now(), Index: 1 << 30, Caps: []string{"rpc"}, SDK: "0.10.0",
		Channels: []sdk.ChannelReport{{Channel: ch.Name, Revision: ch.Revision, Hash: hash, Converged: ch.Revision}},
	}
}

// beginRelease stores a new release. If change is set, it also changes the state of the release.
func (e *testPanel) beginRelease(change func(*record.State)) *record.Record {
	e.t.Helper()
	r := release.NewRunner(e.store, release.WithAuthor("ann"))
	rec, err := r.Begin(e.t.Context(), planWithCommand)
	if err != nil {
		e.t.Fatal(err)
	}
	return e.changeReleaseState(rec, change)
}

func (e *testPanel) changeReleaseState(rec *record.Record, change func(*record.State)) *record.Record {
	e.t.Helper()
	if change != nil {
		change(&rec.State)
		rec.Code = rec.Machine().Code(rec.State)
	}
	text, err := rec.Render()
	if err != nil {
		e.t.Fatal(err)
	}
	e.memory.Put(catalog.Release+"checkout", text)
	if rec, err = release.NewRunner(e.store).Get(e.t.Context(), "checkout"); err != nil {
		e.t.Fatal(err)
	}
	return rec
}

// awaitPoll waits until the panel has read all earlier changes.
func (e *testPanel) awaitPoll() {
	e.panel.poller.AwaitSnapshot(e.t.Context(), state.StartedAfterTime(time.Now()))
}

// browser is an HTTP client that keeps cookies and does not follow redirects.
type browser struct {
	t       *testing.T
	baseURL string
	client  *http.Client
	header  http.Header
}

func (e *testPanel) browser() *browser {
	e.t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		e.t.Fatal(err)
	}
	return &browser{e.t, e.server.URL, &http.Client{
		Jar: jar, Transport: e.server.Client().Transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}, http.Header{}}
}

// withHeader returns a copy of the browser with an additional header.
func (b *browser) withHeader(name, value string) *browser {
	next := *b
	next.header = b.header.Clone()
	next.header.Set(name, value)
	return &next
}

func (b *browser) do(method, path string, form url.Values) (*http.Response, string) {
	b.t.Helper()
	return b.send(method, path, form.Encode())
}

func (b *browser) send(method, path, content string) (*http.Response, string) {
	b.t.Helper()
	req, err := http.NewRequestWithContext(b.t.Context(), method, b.baseURL+path, strings.NewReader(content))
	if err != nil {
		b.t.Fatal(err)
	}
	req.Header = b.header.Clone()
	if host := req.Header.Get("Host"); host != "" {
		req.Host = host
	}
	if method == http.MethodPost && req.Header.Get("Content-Type") == "" {
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	res, err := b.client.Do(req)
	if err != nil {
		b.t.Fatal(err)
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if err != nil {
		b.t.Fatal(err)
	}
	return res, string(body)
}

func (b *browser) get(path string) string {
	b.t.Helper()
	res, body := b.do(http.MethodGet, path, nil)
	if res.StatusCode != http.StatusOK {
		b.t.Fatalf("GET %s: %s\n%s", path, res.Status, body)
	}
	return body
}

// awaitText reloads a page until it contains all texts.
func (b *browser) awaitText(path string, texts ...string) {
	b.t.Helper()
	eventually.NoError(b.t, "the page "+path+" is up to date", func() error {
		page := b.get(path)
		for _, text := range texts {
			if !strings.Contains(page, text) {
				return fmt.Errorf("it lacks %q\n%s", text, page)
			}
		}
		return nil
	})
}

func (b *browser) post(path string, form url.Values) (status int, body string) {
	b.t.Helper()
	res, body := b.do(http.MethodPost, path, form)
	return res.StatusCode, body
}

// newTokens returns an option with one token for each role, and the secrets by role.
func newTokens(t *testing.T) (Option, map[auth.Role]string) {
	t.Helper()
	var all []auth.Token
	secrets := map[auth.Role]string{}
	for r := auth.Viewer; r <= auth.Admin; r++ {
		token, secret, err := auth.NewToken("the-"+r.String(), r)
		if err != nil {
			t.Fatal(err)
		}
		all, secrets[r] = append(all, token), secret
	}
	return WithTokens(all...), secrets
}

func wantContains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("want %q in\n%s", part, text)
		}
	}
}

// renderChannel returns the fragments of the page of a channel that the poller has not read.
func (e *testPanel) renderChannel(c *state.Channel, lang string) string {
	var page strings.Builder
	for _, f := range e.panel.livePages.RenderFragments(render.PageKey{Page: render.PageRelease, Channel: c.Doc.Name, Lang: lang}, &state.Snapshot{Channels: []*state.Channel{c}}) {
		page.WriteString(string(f.HTML))
	}
	return page.String()
}
