package web

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/view"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// productCode returns the code of packages, without their tests.
func productCode(t *testing.T, dirs ...string) string {
	t.Helper()
	var all strings.Builder
	for _, dir := range dirs {
		paths, _ := filepath.Glob(dir + "/*.go")
		for _, path := range paths {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			if !strings.HasSuffix(path, "_test.go") {
				all.Write(text)
			}
		}
	}
	return strings.ReplaceAll(all.String(), "%%", "%")
}

// Each pattern matches a message of the code, and each risk of a preview has a pattern.
func TestTranslationsMatchTheCode(t *testing.T) {
	zh, err := loadWords("zh")
	if err != nil {
		t.Fatal(err)
	}
	code := productCode(t, "../*", "../internal/*", "../../sdk", "../../mq/handover", "../../internal/input/*")
	for _, m := range zh.messages {
		for part := range strings.SplitSeq(placeholder.ReplaceAllString(m.pattern, `"`), `"`) {
			if !strings.Contains(code, strings.Trim(part, " :")) {
				t.Errorf("text/messages.zh.json: no message in the code contains %q; update the pattern %q", part, m.pattern)
			}
		}
		got := zh.translate(placeholder.ReplaceAllString(m.pattern, "77"))
		if strings.Contains(got, "%!") || strings.Count(got, "77") != len(placeholder.FindAllString(m.pattern, -1)) {
			t.Errorf("%q becomes %q", m.pattern, got)
		}
	}
	risks := regexp.MustCompile(`Risk\{[^,]+, (?:fmt.Sprintf\()?"([^"]+)"`).FindAllStringSubmatch(productCode(t, "../foresight"), -1)
	if len(risks) < 15 {
		t.Fatalf("found only %d risks in the code", len(risks))
	}
	for _, m := range risks {
		if text := regexp.MustCompile(`%[.\d]*[sdf]`).ReplaceAllString(m[1], "7"); zh.translate(text) == text {
			t.Errorf("text/messages.zh.json: the risk %q has no translation", m[1])
		}
	}
}

func TestBlockersInChinese(t *testing.T) {
	e := newTestPanel(t)
	doc, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green})
	if err != nil {
		t.Fatal(err)
	}
	behind := agent(doc.Channel, doc.Hash, "order", sdk.Blue, 0, "")
	behind.Channels[0].Revision, behind.Channels[0].Converged, behind.Problems = 1, 1, []string{"<b>"}
	status, err := e.store.StatusWith(t.Context(), "checkout", []sdk.Report{behind}, nil)
	if err != nil {
		t.Fatal(err)
	}
	doc.Zero = &sdk.Zero{Color: sdk.Blue, By: "ann"}
	c := &channel{doc: doc.Channel, board: &view.Board{Status: status}}
	zh := e.panel.views["zh"]
	got := string(zh.render("blockers", blockers(c, time.Now().Add(time.Hour))))
	wantContains(t, got, "蓝组自", "规则版本仍是 1 (&lt;b&gt;)", "现有 0 个实例", "状态未知")
	if strings.Contains(got, `lang="en"`) {
		t.Errorf("English is left: %s", got)
	}
	wantContains(t, zh.translate((&run.UnattendedError{Channel: "a", Release: "r1", Last: &run.Heartbeat{By: "ann"}}).Error()), "最后心跳", "继续执行：bluegreen run a")
	wantContains(t, string(zh.message("<unknown>")), `<span lang="en">&lt;unknown&gt;</span>`)
}
