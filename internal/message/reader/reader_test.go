package reader

import (
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/test/messagetest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var update = flag.Bool("update", false, "write declared.json again")

func TestCopyOfTheDeclarationsIsCurrent(t *testing.T) {
	formats := map[string]string{}
	for _, f := range messagetest.Declared(t) {
		if hasTopic(f.Code, slices.Concat(noteTopics, errorTopics)) && isPattern(f) {
			formats[f.Code] = f.English
		}
	}
	want, err := json.MarshalIndent(formats, "", "  ")
	if want = append(want, '\n'); err == nil && *update {
		err = os.WriteFile("declared.json", want, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	if !*update && string(want) != string(declaredJSON) {
		t.Error("declared.json differs from the sources; run go test ./internal/message/reader -update")
	}
}

// If this test fails after a text was reworded, declare its former wording with a new code in former.go.
func TestTextsOf090AreTranslated(t *testing.T) {
	for file, read := range map[string]func(string) message.Message{"errors": Problem, "notes": Note} {
		texts, err := os.ReadFile("testdata/0.9.0-" + file + ".txt")
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(texts)) {
			text := strings.TrimSuffix(line, "\n")
			m := read(text)
			if m.String() != text || !hasCode(m) {
				t.Errorf("got %q with the code %q for %q", m, m.Code(), text)
			}
			messagetest.WantChinese(t, m)
		}
	}
}

func TestComposedTextsOf090KeepTheWordsOfOthers(t *testing.T) {
	for text, want := range map[string]string{
		"":                             "",
		"dial tcp: connection refused": "dial tcp: connection refused",
		"x\n  document is empty\n\n":   "x\n  内容为空\n\n",
		"Deployment a has 1 of 2 pods ready: pod b: running, but not ready":                              "Deployment a 的 2 个 Pod 中有 1 个就绪：Pod b：已运行，但未就绪",
		"Deployment a has 1 of 2 pods ready: pod b: container c: Err: no such host":                      "Deployment a 的 2 个 Pod 中有 1 个就绪：Pod b：容器 c：Err: no such host",
		"pods are missing: Deployment a is not updated yet: context deadline exceeded":                   "Pod 不足：Deployment a 尚未更新：context deadline exceeded",
		"pods are missing: colour blue has no Deployment for service blue yet":                           "Pod 不足：蓝组还没有服务 blue 的 Deployment",
		"--mq-tls-ca: my ca.pem contains no certificate in the PEM format":                               "--mq-tls-ca：my ca.pem 里没有 PEM 格式的证书",
		"publish document a: Nacos answers but cannot write: its database is read-only":                  "写入配置 a：Nacos 有响应，但无法写入：它的数据库是只读的",
		"nacos: failed to load a from h:1: Nacos throttles requests: Tps Flow restricted":                "从 Nacos（h:1）读取 a 失败：Nacos 正在限流：Tps Flow restricted",
		"channel c: failed to list brokers: request R to h:1: connection lost: connection reset by peer": "发布组 c：列出 Broker 失败：请求 R（发往 h:1）：连接已断开：connection reset by peer",
		"channel c: the document is missing; keeping revision 1; " +
			"index: the document has changed without a new revision (still 3); publish it again with a higher revision; and 2 more": "" +
			"发布组 c：规则不存在，继续使用规则版本 1；索引：内容变了，规则版本却没变（仍是 3）；请用更高的版本重新下发；另有 2 项",
		strings.Repeat("a: ", 100) + "document is empty": strings.Repeat("a: ", 100) + "document is empty",
	} {
		m := Problem(text)
		if got := messagetest.Chinese(t, m); got != want || m.String() != text {
			t.Errorf("got %q for %q, want %q for %q", got, m, want, text)
		}
	}
}

// A process reports the error for a document as its English text.
func TestReportedProblemsAreTranslatedLikeTheirErrors(t *testing.T) {
	const valid = "apiVersion: " + sdk.APIVersion + "\nchannel: c\nrevision: 1\nstate: idle\nshare: {blue: 1, green: 1}\n"
	for _, doc := range []string{
		"", "apiVersion: x", valid + "requires: [x]", valid + "services: [a, a, 'b c']", valid + "stage: {blue: ful, green: full}", valid + "stage: [1]",
		valid + "revision: 2", strings.Replace(valid, ": 1\n", ": 1.5\n", 1), strings.Replace(valid, "blue: 1", "blue: -1", 1), valid + "\tkey: a",
		valid + "entry: [{name: a, color: blu}]", valid + "entry: [{name: a, color: blue, when: [{attribute: a}]}]",
		valid + "zero: {color: blue, by: ann, at: 2026-01-02T03:04:05Z}",
	} {
		_, err := sdk.ParseChannel(doc)
		if err == nil {
			t.Fatalf("got no error for %q", doc)
		}
		direct := message.AboutChannel.New("c", err)
		messagetest.WantChinese(t, direct)
		if got, want := messagetest.Chinese(t, Problem(sdk.Problem{Channel: "c", Err: err}.String())), messagetest.Chinese(t, direct); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestStoredReadsOnlyThePartsWithoutACode(t *testing.T) {
	stored := message.Join(message.Color(sdk.Blue), message.Text("document is empty"), message.Text("green"))
	if got, want := messagetest.Chinese(t, Stored(stored)), "蓝组；内容为空；green"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestNotesOfTheStoredHistoriesAreTranslated(t *testing.T) {
	backups, _ := filepath.Glob("../../../cmd/bluegreen/internal/stories/testdata/stored/0.9.0/*/backup.json") // the pattern is valid
	count := 0
	for _, path := range backups {
		var backup struct{ Rules map[string]string }
		var history struct{ Entries []struct{ Note string } }
		data, err := os.ReadFile(path)
		if err == nil {
			err = json.Unmarshal(data, &backup)
		}
		if err == nil {
			err = yaml.Unmarshal([]byte(backup.Rules["bluegreen.history.shop"]), &history)
		}
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range history.Entries {
			if count++; !hasCode(Note(e.Note)) {
				t.Errorf("%s: %q has no code", path, e.Note)
			}
		}
	}
	if count < 50 {
		t.Errorf("got only %d notes: the test does not fit the data", count)
	}
}

func TestNoteKeepsTheReasonOfTheOperator(t *testing.T) {
	formats := map[string]string{"note.with-reason": "%s｜%s", "note.lift": "解除", "note.close-out": "%s下线", "note.revoke": "吊销%s", "blue": "蓝"}
	for text, want := range map[string]string{
		"lift":                           "解除",
		"lift: close blue: out":          "解除｜close blue: out",
		"close blue: out":                "蓝下线",
		"close blue: out: lift: a\nb":    "蓝下线｜lift: a\nb",
		"lift: a\nlift":                  "解除｜a\nlift",
		"revoke the passes of ann: left": "吊销ann｜left",
		"open the window":                "open the window",
		"a later step: lift":             "a later step: lift",
		"":                               "",
	} {
		m := Note(text)
		if got, _ := m.Translate(formats); got != want || m.String() != text {
			t.Errorf("got %q for %q, want %q for %q", got, m, want, text)
		}
	}
}

// isPattern reports whether a format identifies a text. Without words, it would match any text. If it ends with two
// joined texts, it would split them at the first colon; the reader finds the right one.
func isPattern(f message.Format) bool {
	_, fixed := f.Split()
	return strings.ContainsFunc(strings.Join(fixed, ""), unicode.IsLetter) && !endsWithJoint.MatchString(f.English)
}

var endsWithJoint = regexp.MustCompile(`%w: %[a-z]$`)
