package panel

import (
	"bufio"
	"context"
	"encoding/json"
	"html"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// stream reads the live updates of a page.
type stream struct {
	t           *testing.T
	cancel      context.CancelFunc
	lines       *bufio.Scanner
	body        interface{ Close() error }
	lastEventID string // id of the last event
}

var streamURLPattern = regexp.MustCompile(`data-live="([^"]+)"`)

// openStream opens the stream of a page. from is the id of the last event that the browser has, or "".
func (b *browser) openStream(page, from string) *stream {
	b.t.Helper()
	found := streamURLPattern.FindStringSubmatch(page)
	if found == nil {
		b.t.Fatalf("the page is not live\n%s", page)
	}
	ctx, cancel := context.WithCancel(b.t.Context())
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, b.baseURL+html.UnescapeString(found[1]), nil)
	if err != nil {
		b.t.Fatal(err)
	}
	if from != "" {
		req.Header.Set("Last-Event-ID", from)
	}
	res, err := b.client.Do(req)
	if err != nil {
		b.t.Fatal(err)
	}
	if res.StatusCode != http.StatusOK || res.Header.Get("Content-Type") != "text/event-stream" {
		b.t.Fatalf("stream: %s", res.Status)
	}
	s := &stream{t: b.t, cancel: cancel, lines: bufio.NewScanner(res.Body), body: res.Body}
	s.lines.Buffer(nil, 64<<20)
	b.t.Cleanup(s.close)
	return s
}

func (s *stream) close() {
	s.cancel()
	_ = s.body.Close()
}

// nextEvent returns the parts of the next event by their ids. It returns nil at the end of the stream.
func (s *stream) nextEvent() map[string]string {
	s.t.Helper()
	for s.lines.Scan() {
		line := s.lines.Text()
		if id, ok := strings.CutPrefix(line, "id: "); ok {
			s.lastEventID = id
		}
		if data, ok := strings.CutPrefix(line, "data: "); ok {
			var parts []struct{ ID, HTML string }
			if err := json.Unmarshal([]byte(data), &parts); err != nil {
				s.t.Fatal(err)
			}
			all := map[string]string{}
			for _, p := range parts {
				all[p.ID] = p.HTML
			}
			return all
		}
	}
	return nil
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
		page := b.get("/channels/checkout")
		s := b.openStream(page, "")
		e.changeReportedVersion("v7")
		got := s.nextEvent()
		row := got["process-order-blue-0"]
		if !strings.Contains(row, "v7") || got["board"] != "" || got["steps"] != "" {
			t.Errorf("want the process's row and the summary, got %v", got)
		}
		seen := s.lastEventID
		s.close()
		e.changeReportedVersion("v8")
		e.awaitPoll()
		if got := b.openStream(page, seen).nextEvent(); !strings.Contains(got["process-order-blue-0"], "v8") || got["steps"] != "" {
			t.Errorf("after a lost connection: got %v, want what came meanwhile", got)
		}
		if got := b.openStream(page, "another.7").nextEvent(); got["steps"] == "" || got["board"] == "" {
			t.Errorf("after another life of the panel: got %d parts, want all", len(got))
		}
	})
}

// A stream ends when its viewer disconnects, and all streams end with the panel. TestMain checks
// that no goroutine is left. This test has real sockets.
func TestStreamsEndWithViewerOrPanel(t *testing.T) {
	e := newTestPanel(t)
	b := e.browser()
	page := b.get("/")
	gone, stays := b.openStream(page, ""), b.openStream(page, "")
	viewers := e.panel.livePages.Hub.ViewerCount
	eventually.True(t, "two viewers", func() bool { return viewers() == 2 })
	gone.close()
	eventually.True(t, "one viewer", func() bool { return viewers() == 1 })
	e.panel.Close()
	for stays.nextEvent() != nil {
	}
	eventually.True(t, "no viewer", func() bool { return viewers() == 0 })
	e.panel.Close() // a second call has no effect
}
