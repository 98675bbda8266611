package panel

import (
	"context"
	"errors"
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
	"github.com/bluegreen-go/bluegreen/internal/message/phrase"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	markupRegexp  = regexp.MustCompile(`(?s)<textarea.*?</textarea>|<pre class="diff".*?</pre>|<[^>]*>`)
	commandRegexp = regexp.MustCompile(`bluegreen( [\w.=-]+)+`)
	englishRegexp = regexp.MustCompile(`\b[a-z]{2,}( [a-z]+)+\b`)
)

// wantNoEnglish fails if a page has two English words in a row, outside of documents and commands.
func wantNoEnglish(t *testing.T, name, page string) {
	t.Helper()
	text := commandRegexp.ReplaceAllString(html.UnescapeString(markupRegexp.ReplaceAllString(page, "|")), "|")
	if found := englishRegexp.FindAllString(text, -1); len(found) > 0 {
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
		wantContains(t, page, "执行了 pause，状态变为“已暂停”")
		wantNoEnglish(t, "outdated page", page)
	})
}

func TestChinesePagesTranslateErrorsOfPlans(t *testing.T) {
	const start = "apiVersion: " + sdk.APIVersion + "\nchannel: checkout\nrelease: r1\nfirst: blue\n"
	withPanel(t, func(t *testing.T, _ *testPanel, b *browser) {
		for text, want := range map[string]string{
			"ramp: {steps: [50, 5]}\njitter: -1s":      "第 5 行：ramp.steps[1]: 内容无效：50% 之后是 5%",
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

func TestChinesePagesTranslateJobsAndExplanations(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e := newTestPanel(t, WithJobs(func(context.Context) ([]status.Job, error) {
			return []status.Job{{Service: "order", Job: "daily_1", Nobody: []string{
				"the job is paused since 2026-01-02 03:04:05 UTC by ann: 对账",
				"no process may run the job: blue (2 processes) is at stage out, green has no process with the job",
			}}}, nil
		}), WithExplain(func(context.Context, status.Question) ([]status.Explanation, error) {
			return []status.Explanation{{
				Service: "order", CarriedBy: "decided as for a new request with seed 7", Behind: []string{"checkout (has revision 1; the published revision is 2)"},
				Decision: status.Decision{Channel: "checkout", Color: sdk.Blue, From: sdk.Blue, Reason: sdk.ByShare},
			}}, nil
		}))
		b := e.browser().withHeader("Accept-Language", "zh")
		b.awaitText("/jobs", "蓝组（2 个实例）处于 out 阶段，绿组没有实例注册该任务", `<time datetime="2026-01-02T03:04:05Z">`)
		wantNoEnglish(t, "jobs", b.get("/jobs"))
		page := b.get("/explain?to=order")
		wantContains(t, page, "按种子为 7 的新请求计算", "按流量比例")
		wantNoEnglish(t, "explain", page)
	})
}

func TestRefusedDifferencesAreTranslated(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, _ *browser) {
		doc, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green})
		if err != nil {
			t.Fatal(err)
		}
		const called = "service cart still refers to pay; first release a version of cart without this reference"
		all := []difference.Difference{
			{Service: "pay", Change: "removed", Kind: "service", Name: "pay", Refusal: called},
			{Service: "order", Change: "changed", Kind: "subscription", Name: "paid in group points", Old: "A", New: "B", Refusal: called},
		}
		page := e.renderChannel(&state.Channel{Doc: doc.Channel, Board: &status.Board{Status: &store.Status{Channel: doc.Channel, Differences: all}}}, "zh")
		wantContains(t, page, "服务 cart 仍在引用 pay", "paid（消费组 points）")
		wantNoEnglish(t, "differences", page)

		check := preflight.List[slices.IndexFunc(preflight.List, func(c preflight.Check) bool { return c.Code == "unsafe-difference" })]
		refusal := check.Find(&preflight.Snapshot{Channels: []*preflight.Channel{{Channel: doc.Channel, NewColor: sdk.Blue, Differences: all}}})[0].Text
		if want := "colour blue cannot get traffic: " + difference.Join(all, "; "); refusal.String() != want {
			t.Errorf("got %q, want %q", refusal, want)
		}
		wantNoEnglish(t, "refusal", loadChinese(t).Translate(phrase.InError(refusal)))
	})
}

func TestWaitsForPodsAreTranslatedExceptTheWordsOfKubernetes(t *testing.T) {
	zh := loadChinese(t)
	for text, want := range map[string]string{
		"Deployment a has 1 of 2 pods ready":                                           "Deployment a 的 2 个 Pod 中有 1 个就绪",
		"Deployment a has 1 of 2 pods ready: pod b: running, but not ready":            "Deployment a 的 2 个 Pod 中有 1 个就绪：Pod b：已运行，但未就绪",
		"Deployment a has 1 of 2 pods ready: pod b: container c: Err: no such host":    "Deployment a 的 2 个 Pod 中有 1 个就绪：Pod b：容器 c：Err: no such host",
		"pods are missing: Deployment a is not updated yet: context deadline exceeded": "Pod 不足：Deployment a 尚未更新: context deadline exceeded",
		"dial tcp: connection refused":                                                 "dial tcp: connection refused",
	} {
		if got := zh.Translate(phrase.InError(message.Text(text))); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// The panel shows the errors of these packages. Each one needs a declared message, or a pattern in package phrase.
func TestErrorsInTheCodeHaveTranslations(t *testing.T) {
	const folders = "internal/actions internal/pages internal/state ../plan ../batch ../run ../run/internal/* ../store/internal/*"
	onlyForCommands := regexp.MustCompile(`_test\.go$|/(lanes|lists|inspect)/|backup/(backup|restore)\.go$|processes/missing\.go$|run/(repeat|types|record)\.go$`)
	samples := strings.NewReplacer("%q", `"X"`, "%d", "1", "%s", "X", "%v", "X", "%w", "X", "%%", "%")
	zh, count := loadChinese(t), 0
	for folder := range strings.FieldsSeq(folders) {
		paths, _ := filepath.Glob(folder + "/*.go")
		for _, path := range slices.DeleteFunc(paths, onlyForCommands.MatchString) {
			for _, format := range readErrorFormats(t, path) {
				count++
				wantNoEnglish(t, path, zh.ErrorLine(errors.New(samples.Replace(format))))
			}
		}
	}
	if count < 20 {
		t.Errorf("got only %d errors: the test does not fit the code", count)
	}
}

// The panel shows the errors of these files when a document is damaged, or a server or a process has a fault.
func TestFaultsInTheCodeHaveTranslations(t *testing.T) {
	samples := strings.NewReplacer("%q", `"X"`, "%d", "1", "%s", "X", "%v", "X", "%w", "X", "colour %s", "colour blue")
	zh := loadChinese(t)
	for folder, files := range map[string]string{
		"sdk":                                "channel entry parse pass rings rules state",
		"internal/rules/condition":           "agent condition leaf window",
		"sdk/nacos":                          "abilities agents codec list originals publish selftest watchagents writable",
		"internal/control/store/documents":   "history history_archive",
		"internal/control/fleet/roster":      "document pages roster",
		"internal/rules/follow":              "revision",
		"internal/nacos":                     "configclient/errors naming/naming naming/request",
		"internal/control/verdict/promquery": "promquery",
		"internal/rocketmq/remoting":         "client cluster conn existence nameservers",
		"tracing":                            "text",
	} {
		var formats []string
		for file := range strings.FieldsSeq(files) {
			formats = append(formats, readErrorFormats(t, filepath.Join("../..", folder, file+".go"))...)
		}
		if len(formats) == 0 {
			t.Errorf("%s has no errors: the test does not fit the code", folder)
		}
		// A text that begins with %w continues another error. Its words are checked in package phrase.
		for _, format := range slices.DeleteFunc(formats, func(f string) bool { return strings.HasPrefix(f, "%w") }) {
			wantNoEnglish(t, folder+": "+format, zh.ErrorLine(errors.New(samples.Replace(format))))
		}
	}
}

// readErrorFormats returns the literal texts that a file passes to fmt.Errorf, errors.New and the validator of the SDK.
func readErrorFormats(t *testing.T, path string) (formats []string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	formatPositions := map[string]int{"fmt.Errorf": 0, "errors.New": 0, "v.check": 2}
	for node := range ast.Preorder(file) {
		call, isCall := node.(*ast.CallExpr)
		if !isCall {
			continue
		}
		position, hasFormat := formatPositions[types.ExprString(call.Fun)]
		if !hasFormat {
			continue
		}
		if literal, isLiteral := call.Args[position].(*ast.BasicLit); isLiteral {
			format, _ := strconv.Unquote(literal.Value) // the parser has checked it
			formats = append(formats, format)
		}
	}
	return formats
}
