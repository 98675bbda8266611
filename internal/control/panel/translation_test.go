package panel

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/i18n"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/preview"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/lease"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/internal/test/messagetest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestBlockersAreTranslated(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, _ *browser) {
		doc, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green})
		if err != nil {
			t.Fatal(err)
		}
		behind := newReport(doc.Channel, doc.Hash, "order", sdk.Blue, 0, "")
		behind.Channels[0].Revision, behind.Channels[0].Converged, behind.Problems = 1, 1, []message.Message{message.Text("<b>")}
		st, err := e.store.StatusWith(t.Context(), "checkout", []sdk.Report{behind}, nil)
		if err != nil {
			t.Fatal(err)
		}
		doc.Zero = &sdk.Zero{Color: sdk.Blue, By: "ann"}
		c := &state.Channel{Doc: doc.Channel, Board: &status.Board{Status: st}}
		doc.Publish.At = time.Now().Add(-time.Hour)
		zh, err := i18n.Load("zh")
		if err != nil {
			t.Fatal(err)
		}
		_, got, _ := strings.Cut(e.renderChannel(c, "zh"), `<ul class="blockers"`)
		got, _, _ = strings.Cut(got, "</div>")
		wantContains(t, got, "蓝组自", "规则版本仍是 1（&lt;b&gt;）", "现有 0 个实例", "状态未知")
		if strings.Contains(got, `lang="en"`) {
			t.Errorf("English is left: %s", got)
		}
		unattended := &release.UnattendedError{Channel: "a", Release: "r1", Last: &lease.Heartbeat{By: "ann"}}
		wantContains(t, string(zh.Message(unattended.Message())), "最后心跳", "继续执行：bluegreen run a")
		wantContains(t, string(zh.Message(message.Text("<unknown>"))), `<span lang="en">&lt;unknown&gt;</span>`)
	})
}

// The declarations come from the sources of all modules.
func TestEveryMessageCodeHasTranslationWithItsArguments(t *testing.T) {
	declared := messagetest.Declared(t)
	if len(declared) < 100 {
		t.Fatalf("got only %d declared messages", len(declared))
	}
	for _, lang := range i18n.Languages[1:] {
		catalog, err := i18n.Load(lang)
		if err != nil {
			t.Fatal(err)
		}
		unused := maps.Clone(catalog.Messages)
		for _, f := range declared {
			format, ok := unused[f.Code]
			if delete(unused, f.Code); !ok {
				t.Errorf("messages.%s.json lacks %q (%q)", lang, f.Code, f.English)
				continue
			}
			args := make([]any, f.NumArgs())
			for i := range args {
				args[i] = fmt.Sprintf("<%d>", i+1)
			}
			got := fmt.Sprintf(format, args...)
			if strings.Contains(got, "%!") || slices.ContainsFunc(args, func(arg any) bool { return !strings.Contains(got, arg.(string)) }) {
				t.Errorf("%s in %s: got %q, want each of the %d arguments of %q", f.Code, lang, got, len(args), f.English)
			}
		}
		for code := range unused {
			t.Errorf("messages.%s.json has %q, which no package declares", lang, code)
		}
	}
}

func TestPreviewLogAndWaitsAreTranslated(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e := newTestPanel(t, WithRisks(func([]sdk.Report, []string) []preview.Risk {
			return []preview.Risk{preview.UnevenTopicRisk("order", "points", "orders", 1, 2)}
		}))
		b := e.browser().withHeader("Accept-Language", "zh")
		_, preview, _ := strings.Cut(b.get("/channels/checkout/begin"), `data-testid="forecast"`)
		wantContains(t, preview, "实例权重最小是 1/100", "请为它们接入 SDK", "消费组 points 的 2 个实例中有 1 个", "人工部署蓝组")
		if strings.Contains(preview, `lang="en"`) {
			t.Errorf("English is left: %s", preview)
		}
		rec := e.beginRelease(nil)
		rec.Log = append(rec.Log, record.Change{Input: record.Done, Step: "close blue"}, record.Change{Input: record.Continue, Step: "share blue=1 green=9"}, record.Change{Input: "newer", Step: "newer step"})
		e.changeReleaseState(rec, nil)
		e.awaitPoll()
		wantContains(t, b.get("/channels/checkout"), " · 开始发布", "执行进程</strong> · 蓝组已摘流", " · 确认继续", "newer: newer step", "规则在所有实例上生效")
	})
}

func TestChinesePagesHaveTheReasonInChinese(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		formats := messagetest.Declared(t)
		reason := formats[slices.IndexFunc(formats, func(f message.Format) bool { return f.Code == "response.outside" })].New()
		event := response.Event{Kind: response.Asked, Cause: response.Outside, Reason: reason}
		rec := e.beginRelease(nil)
		rec.Log = append(rec.Log, record.Change{Revision: rec.Revision, Input: "ask", Status: record.Waiting, Why: message.Text(event.Sentence()), Event: event})
		e.changeReleaseState(rec, func(s *record.State) { s.Status, s.IsAsking, s.Why = record.Waiting, true, event.Sentence() })
		e.awaitPoll()
		page := b.withHeader("Accept-Language", "zh").get("/channels/checkout")
		if wantContains(t, page, "两组都受影响，原因不在本次发布"); strings.Contains(page, reason.String()) {
			t.Errorf("got the English reason in\n%s", page)
		}
	})
}
