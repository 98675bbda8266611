package panel

import (
	"context"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"html"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/i18n"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/internal/test/messagetest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

var markupRegexp = regexp.MustCompile(`(?s)<textarea.*?</textarea>|<pre class="diff".*?</pre>|<[^>]*>`)

// wantNoEnglish fails if a page has two English words in a row, outside of documents and commands.
func wantNoEnglish(t *testing.T, name, page string) {
	t.Helper()
	if found := messagetest.FindEnglish(html.UnescapeString(markupRegexp.ReplaceAllString(page, "|"))); len(found) > 0 {
		t.Errorf("%s: got the English texts %q, want Chinese", name, found)
	}
}

func loadChinese(t *testing.T) *i18n.Catalog {
	t.Helper()
	zh, err := i18n.Load("zh")
	if err != nil {
		t.Fatal(err)
	}
	return zh
}

func TestChinesePagesTranslateRefusalsAndNotes(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		b = b.withHeader("Accept-Language", "zh")
		s := e.store.With(store.WithNote("r1"))
		if _, err := s.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
			t.Fatal(err)
		}
		if _, err := s.Close(t.Context(), "checkout", sdk.Blue); err != nil {
			t.Fatal(err)
		}
		e.awaitPoll()
		for path, want := range map[string]string{
			"/channels/checkout":                        "蓝组重新注册",
			"/channels/checkout/history":                "蓝组摘流：从注册中心下线：r1",
			"/channels/checkout/undo/1":                 "规则版本 1 时没有发布在进行",
			"/channels/checkout/undo/99":                "规则版本 99 不早于当前版本",
			"/channels/checkout/begin":                  "当前发布是手工开始的",
			"/channels/checkout/move/close?color=green": "当前状态不允许；当前规则版本是",
			"/channels/checkout/move/open?color=red":    "表单的值无效",
			"/channels/checkout/releases/r0":            "没有发布",
			"/channels/checkuot/history":                "没有这个发布组；是不是 checkout？",
		} {
			_, page := b.do("GET", path, nil)
			wantContains(t, page, want)
			wantNoEnglish(t, path, page)
		}
	})
}

func TestChinesePagesTranslateRefusedInputs(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		rec := e.beginRelease(nil)
		e.awaitPoll()
		b = b.withHeader("Accept-Language", "zh")
		form := url.Values{"at": {strconv.FormatInt(rec.Revision, 10)}}
		_, page := b.post("/channels/checkout/say/resume", form)
		wantContains(t, page, "当前状态不允许：发布的状态是“进行中”")
		wantNoEnglish(t, "resume", page)

		b.post("/channels/checkout/say/pause", form)
		_, page = b.post("/channels/checkout/say/resume", form)
		wantContains(t, page, "暂停发布")
		wantNoEnglish(t, "outdated page", page)
	})
}

func TestChinesePagesTranslateErrorsOfPlans(t *testing.T) {
	const start = "apiVersion: " + sdk.APIVersion + "\nchannel: checkout\nrelease: r1\nfirst: blue\n"
	withPanel(t, func(t *testing.T, _ *testPanel, b *browser) {
		for text, want := range map[string]string{
			"ramp: {steps: [50, 5]}\njitter: -1s":      "第 5 行：ramp.steps[1]：内容无效：50% 之后是 5%",
			"ramp: {hlod: 5s}":                         "是不是 hold？",
			"ramp: {hold: 5}":                          "缺少单位",
			"ramp: [1]":                                "这里写的是列表，应为映射",
			"ramp: {steps: [x]}":                       "不是百分比",
			"ramp：{}\njitter: 1s":                      "冒号是全角的",
			"first: green":                             "键重复",
			"notify: [{url: x, format: mail}]":         "这种格式",
			"caps: {windows: [{from: x, to: y}]}":      "这样的时刻",
			"deploy: {manual: true, services: [cart]}": "cart",
		} {
			_, page := b.withHeader("Accept-Language", "zh").post("/channels/checkout/begin", url.Values{"at": {"1"}, "do": {"look"}, "plan": {start + text}})
			wantContains(t, page, want)
			wantNoEnglish(t, text, page)
		}
	})
}

func TestChinesePagesTranslateExplanations(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := status.Explainer{
			Instances: func(context.Context, string) ([]status.Instance, error) { return nil, nil },
			Parse: func(text string) (sdk.Seed, bool, []sdk.Decision, error) {
				return tracing.Parse(text, nil)
			},
		}
		e := newTestPanel(t, WithExplain(func(ctx context.Context, q status.Question) ([]status.Explanation, error) { return x.Explain(ctx, q) }))
		x.Store = e.store
		if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
			t.Fatal(err)
		}
		b := e.browser().withHeader("Accept-Language", "zh")
		page := b.get("/explain?to=order")
		wantContains(t, page, "的新请求计算", "没有存活")
		_, refusal := b.do("GET", "/explain?to=order&text=checkout:x:1", nil)
		wantContains(t, refusal, "表示蓝绿组的字母无效")
		wantNoEnglish(t, "explain", page+refusal)
	})
}

func TestRefusedDifferencesAreTranslated(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, _ *browser) {
		doc, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green})
		if err != nil {
			t.Fatal(err)
		}
		called := message.Format{Code: "difference.still-called", English: "%s refers to %s; change %s"}.New("cart", "pay", "cart")
		inGroup := message.Format{Code: "difference.in-group", English: "%s in group %s"}.New("paid", "points")
		all := []difference.Difference{
			{Service: "pay", Change: "removed", Kind: "service", Name: message.Text("pay"), Refusal: called},
			{Service: "order", Change: "changed", Kind: "subscription", Name: inGroup, Old: "A", New: message.Text("B"), Refusal: called},
		}
		page := e.renderChannel(&state.Channel{Doc: doc.Channel, Board: &status.Board{Status: &store.Status{Channel: doc.Channel, Differences: all}}}, "zh")
		wantContains(t, page, "服务 cart 仍在引用 pay", "paid（消费组 points）")
		wantNoEnglish(t, "differences", page)

		check := preflight.List[slices.IndexFunc(preflight.List, func(c preflight.Check) bool { return c.Code == "unsafe-difference" })]
		refusal := check.Find(&preflight.Snapshot{Channels: []*preflight.Channel{{Channel: doc.Channel, NewColor: sdk.Blue, Differences: all}}})[0].Text
		if want := "colour blue cannot get traffic: " + difference.Join(all, "; "); refusal.String() != want {
			t.Errorf("got %q, want %q", refusal, want)
		}
		wantNoEnglish(t, "refusal", loadChinese(t).Translate(refusal))
	})
}

// The panel shows the errors of these files, so each one needs a declared message.
func TestErrorsThatThePanelShowsHaveCodes(t *testing.T) {
	onlyForCommands := regexp.MustCompile(`_test\.go$|/store/(lanes|lists|backup|backup_restore|processes_missing)\.go$|/release/(repeat|record/stages)\.go$`)
	for folder, files := range map[string]string{
		"internal/control":                 "panel/actions/* panel/pages/* panel/state/* plan/* plan/batch/* release/* release/*/* store/* store/transition/*",
		"internal/control/store/documents": "history history_archive",
		"internal/control/fleet/roster":    "document pages roster",
		"internal/control/verdict":         "promquery/promquery",
		"sdk":                              "channel entry parse pass rings rules state",
		"sdk/nacos":                        "abilities agents codec list originals publish selftest writable",
		"internal/input":                   "fields/*",
		"internal/rules":                   "condition/* follow/revision",
		"internal/nacos":                   "configclient/errors naming/naming naming/request",
		"internal/rocketmq/remoting":       "client cluster conn existence nameservers",
		"tracing":                          "text",
	} {
		for file := range strings.FieldsSeq(files) {
			paths, _ := filepath.Glob(filepath.Join("../../..", folder, file+".go"))
			if len(paths) == 0 {
				t.Errorf("%s has no %s.go: the test does not fit the code", folder, file)
			}
			for _, path := range slices.DeleteFunc(paths, onlyForCommands.MatchString) {
				for _, format := range readErrorFormats(t, path) {
					wantNoEnglish(t, path, format)
				}
			}
		}
	}
}

// readErrorFormats returns the literal texts that a file passes to fmt.Errorf and errors.New.
func readErrorFormats(t *testing.T, path string) (formats []string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	for node := range ast.Preorder(file) {
		call, isCall := node.(*ast.CallExpr)
		if !isCall || !slices.Contains([]string{"fmt.Errorf", "errors.New"}, types.ExprString(call.Fun)) {
			continue
		}
		if literal, isLiteral := call.Args[0].(*ast.BasicLit); isLiteral {
			format, _ := strconv.Unquote(literal.Value) // the parser has checked it
			formats = append(formats, format)
		}
	}
	return formats
}
