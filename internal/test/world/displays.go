package world

import (
	"context"
	"html"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// lookInterval is how soon after apply has described a wait a colleague looks at the other displays.
const lookInterval = 100 * time.Millisecond

// readDisplays is the colleague of the operator in [world.followAdvice], who reads status and the panel whenever apply
// describes a wait. It returns when ctx ends.
func (w *world) readDisplays(ctx context.Context) {
	for seen := 0; pause.For(ctx, lookInterval); {
		text := w.journalText()
		isWaiting := strings.Contains(text[seen:], ":     until: ")
		if seen = len(text); isWaiting {
			w.command("status", channelName, "--by", "colleague")
			w.readPanel(ctx)
		}
	}
}

var (
	// summaryPattern matches the first card of a release's page, without its buttons.
	summaryPattern = regexp.MustCompile(`(?s)<div class="what">(.*?)<div class="do"`)
	blockEnd       = regexp.MustCompile(`</(?:p|li|h2)>|<ul>`)
	englishStart   = regexp.MustCompile(`<[^>]* lang="en"[^>]*>`)
	tag            = regexp.MustCompile(`<[^>]*>`)
)

// readPanel starts a panel, and writes its summary of the release into the journal in each language. A text without a
// translation begins with "[en]".
func (w *world) readPanel(ctx context.Context) {
	link := w.nacos.newLink("")
	defer link.kill()
	silent := slog.New(slog.DiscardHandler)
	backend, err := nacos.Open(nacos.Config{Address: link.address(), Logger: silent})
	if w.judge.checkSetup(err); err != nil {
		return
	}
	defer func() { _ = backend.Close(context.WithoutCancel(ctx)) }()
	panel, err := panel.New(store.New(backend), panel.WithoutLogin(), panel.WithLogger(silent))
	if w.judge.checkSetup(err); err != nil {
		return
	}
	defer panel.Close()
	for i, language := range []string{"en", "zh"} {
		request, page := httptest.NewRequestWithContext(ctx, http.MethodGet, "http://localhost/channels/"+channelName, nil), httptest.NewRecorder()
		request.RemoteAddr = "127.0.0.1:1"
		request.Header.Set("Accept-Language", language)
		panel.ServeHTTP(page, request)
		w.logf("$ bluegreen panel (%s)", language)
		for _, line := range summaryOfPage(page.Body.String()) {
			w.logf("    panel%s%d: %s", link.path, i, line)
		}
	}
}

// summaryOfPage returns the text in the first card of a release's page, with one line for each block.
func summaryOfPage(page string) (lines []string) {
	summary := englishStart.ReplaceAllString(summaryPattern.FindString(page), "[en] ")
	for _, block := range blockEnd.Split(strings.TrimSuffix(summary, `<div class="do"`), -1) {
		if words := strings.Fields(html.UnescapeString(tag.ReplaceAllString(block, ""))); len(words) > 0 {
			lines = append(lines, strings.Join(words, " "))
		}
	}
	return lines
}
