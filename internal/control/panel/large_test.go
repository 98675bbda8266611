package panel

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/live"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/render"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The size of a channel that the panel must support.
const (
	largeServiceCount   = 500
	processesPerService = 20
)

// newLargePanel returns a panel with 10,000 processes. Its poller reads only on demand.
func newLargePanel(tb testing.TB) (*Panel, *store.Memory, render.PageKey) {
	tb.Helper()
	memory := store.NewMemory()
	s := store.New(memory)
	names := make([]string, largeServiceCount)
	for i := range names {
		names[i] = fmt.Sprintf("service-%03d", i)
	}
	doc, err := s.Create(tb.Context(), "checkout", names)
	if err != nil {
		tb.Fatal(err)
	}
	next, err := transition.Activate(doc.Channel, sdk.Release{ID: "r1", Stable: sdk.Green})
	if err != nil {
		tb.Fatal(err)
	}
	text, err := next.Document()
	if err != nil {
		tb.Fatal(err)
	}
	memory.Put(sdk.ChannelDataID("checkout"), text)
	for _, name := range names {
		for i := range processesPerService {
			memory.PutAgent(newReport(next, sdk.DocumentHash(text), name, sdk.Colors[i%2], i, ""))
		}
	}
	p, err := New(s, WithPoll(time.Hour))
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(p.Close)
	k := render.PageKey{Page: render.PageRelease, Channel: "checkout", Lang: "en", Role: auth.Admin}
	p.poller.RequestSubjects(state.SubjectChannel + "checkout")
	return p, memory, k
}

// BenchmarkFirstPage reads 10,000 processes and renders their page. This is the cost of the first
// viewer.
func BenchmarkFirstPage(b *testing.B) {
	p, _, k := newLargePanel(b)
	for b.Loop() {
		s := p.poller.Poll(b.Context())
		p.livePages.RenderFragments(k, s)
	}
}

// In a large channel, the page has a bounded size. An update contains only the changes, even if a
// viewer has not read for a long time. The charts of the comparison change with time, which is
// therefore simulated.
func TestPageAndUpdatesOfLargeChannelStaySmall(t *testing.T) {
	tier.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		p, memory, k := newLargePanel(t)
		ctx := t.Context()
		p.poller.AwaitSnapshot(ctx, func(s *state.Snapshot) bool { return !s.StartedAt.IsZero() })
		synctest.Wait() // the poller pauses; from here on, the test reads in its place
		all, err := memory.Agents(ctx)
		if err != nil {
			t.Fatal(err)
		}
		all[1].Identity.Version = "new" // the colours are compared from the first new version on
		memory.PutAgent(all[1])
		parts, version := p.livePages.Hub.Render(k, func() []live.Fragment { return p.livePages.RenderFragments(k, p.poller.Poll(ctx)) })
		page := 0
		for _, f := range parts {
			page += len(f.HTML)
		}
		if page > 1<<20 {
			t.Errorf("a page of %d bytes", page)
		}
		for i := range 2 {
			r := all[0]
			r.Seq += int64(i) + 1
			r.Identity.Version = fmt.Sprint("v", i)
			memory.PutAgent(r)
			p.handleSnapshot(ctx, p.poller.Poll(ctx))
		}
		changed, _ := p.livePages.Hub.Changes(k, version, nil)
		update := joinFragments(changed)
		t.Logf("page %d bytes, update %d bytes", page, len(update))
		if !strings.Contains(update, "v1") || len(update) > 8<<10 {
			t.Errorf("an update of %d bytes for one process", len(update))
		}
	})
}

// Hours of changes do not increase the used memory.
func TestMemoryDoesNotGrowWithUpdates(t *testing.T) {
	tier.Slow(t)
	const slack = 1 << 20 // the runtime's own memory varies; all updates together have 2 MB
	memnet.Test(t, func(t *testing.T) {
		e := newTestPanel(t)
		if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
			t.Fatal(err)
		}
		k := render.PageKey{Page: render.PageRelease, Channel: "checkout", Lang: "en", Role: auth.Admin}
		render := func() []live.Fragment { return e.panel.livePages.RenderFragments(k, e.panel.poller.LatestSnapshot()) }
		read, n, version := 0, 0, ""
		changes := func(count int) uint64 {
			for range count {
				n++
				e.nameSuffix = strings.Repeat("x", 500+n%5) // all rows change
				e.reportCurrentRules()
				e.panel.authenticator.SignIn(httptest.NewRecorder(), &http.Request{}, auth.User{Name: "ann", Role: auth.Viewer})
				time.Sleep(state.IdlePollInterval + time.Second) // long enough for one round of the poller
				var changed []live.Fragment
				changed, version = e.panel.livePages.Hub.Changes(k, version, render)
				read += len(joinFragments(changed))
			}
			runtime.GC()
			var m runtime.MemStats
			runtime.ReadMemStats(&m)
			return m.HeapAlloc
		}
		before := changes(50)
		after := changes(250)
		t.Logf("%d kB read, heap %d → %d kB", read>>10, before>>10, after>>10)
		if read < 2*slack {
			t.Errorf("only %d kB were read: the test tries nothing", read>>10)
		}
		if after > before+slack {
			t.Errorf("the heap has grown from %d to %d kB", before>>10, after>>10)
		}
	})
}

func joinFragments(all []live.Fragment) string {
	var text strings.Builder
	for _, f := range all {
		text.WriteString(string(f.HTML))
	}
	return text.String()
}
