package notify

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
)

const token = "t0ken-0f-the-r0b0t"

var robotURLs = map[plan.Format]string{
	plan.DingTalk: "https://oapi.dingtalk.com/robot/send?access_token=" + token,
	plan.Feishu:   "https://open.feishu.cn/open-apis/bot/v2/hook/" + token,
	plan.WeCom:    "https://qyapi.weixin.qq.com/cgi-bin/webhook/send?key=" + token,
	plan.Slack:    "https://hooks.slack.com/services/T1/B1/" + token,
	plan.JSON:     "https://hooks.example/" + token,
}

// fakeRobot is a transport in memory. It gives its answers in order, and repeats the last one.
type fakeRobot struct {
	responses    []string
	urls, bodies []string
	failures     []string
}

func (f *fakeRobot) RoundTrip(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(r.Body)
	answer := f.responses[min(len(f.urls), len(f.responses)-1)]
	f.urls, f.bodies = append(f.urls, r.URL.String()), append(f.bodies, string(body))
	return &http.Response{StatusCode: http.StatusOK, Status: "200 OK", Body: io.NopCloser(strings.NewReader(answer)), Request: r}, err
}

// send sends messages to the robot at a URL that comes from the environment.
func (f *fakeRobot) send(t *testing.T, address string, n plan.Notify, messages ...Message) {
	t.Helper()
	n.URLFromEnv = "CHAT_URL"
	env := map[string]string{"CHAT_URL": address, "CHAT_SECRET": "SECret"}
	s, err := Open([]plan.Notify{n}, func(name string) (string, bool) { return env[name], true }, WithTransport(f),
		WithFailed(func(_ Message, host string, err error) { f.failures = append(f.failures, fmt.Sprint(host, ": ", err)) }))
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range messages {
		s.Send(m)
	}
	s.Close(t.Context())
}

// The fake clock stands at 946684800. The signatures were computed with openssl dgst.
func TestChatRequestsHaveTheFormatAndSignatureOfTheService(t *testing.T) {
	m := Message{Event: plan.NeedsPerson, Channel: "checkout", Release: "r1", Status: "failed", Step: "share 5%", Why: "errors", By: "ann", Next: "retry"}
	const text = `"bluegreen: release r1 of checkout waits for an operator.\nStatus: failed\nStep: share 5%\nReason: errors\nBy: ann\nNext: retry\nEmergency: ` + manualURL + `emergency.md\nPanel: https://release.example/channels/checkout"`
	for format, want := range map[plan.Format]struct{ answer, query, body string }{
		plan.DingTalk: {`{"errcode":0,"errmsg":"ok"}`, "&sign=YNOAvuYaWL5Gg3S75EiSl%2FsZmxz5Lay88CINhwuPg4M%3D&timestamp=946684800000", `{"msgtype":"text","text":{"content":` + text + `}}`},
		plan.Feishu:   {`{"code":0,"msg":"success"}`, "", `{"content":{"text":` + text + `},"msg_type":"text","sign":"wu1hnAlzFH6cD9OdaeIqTaBKhtbFCfoZrmHZF4W6MjU=","timestamp":"946684800"}`},
		plan.WeCom:    {`{"errcode":0,"errmsg":"ok"}`, "", `{"msgtype":"text","text":{"content":` + text + `}}`},
		plan.Slack:    {"ok", "", `{"mrkdwn":false,"text":` + text + `,"unfurl_links":false}`},
	} {
		synctest.Test(t, func(t *testing.T) {
			robot := &fakeRobot{responses: []string{want.answer}}
			robot.send(t, robotURLs[format], plan.Notify{SecretFromEnv: "CHAT_SECRET", Panel: "https://release.example/"}, m)
			robot.send(t, "https://proxy.example/chat", plan.Notify{Format: format, SecretFromEnv: "CHAT_SECRET", Panel: "https://release.example"}, m)
			if len(robot.failures) > 0 || robot.urls[0] != robotURLs[format]+want.query || robot.bodies[0] != want.body || robot.bodies[1] != want.body {
				t.Errorf("%s: got %v\n%s\n%s\nwant %s\n%s", format, robot.failures, robot.urls, robot.bodies, want.query, want.body)
			}
		})
	}
}

// A robot refuses with status 200. The failure has the answer, but not the token.
func TestChatRefusalIsReportedWithoutTheToken(t *testing.T) {
	for _, tt := range []struct {
		format   plan.Format
		answers  []string
		requests int
		want     string // in the failure; empty: delivered
	}{
		{plan.DingTalk, []string{`{"errcode":310000,"errmsg":"sign not match"}`}, 1, "refused the message with code 310000: check secretFromEnv"},
		{plan.DingTalk, []string{`{"errcode":130101,"errmsg":"send too fast"}`, `{"errcode":0}`}, 2, ""},
		{plan.Feishu, []string{`{"code":19001,"msg":"invalid token ` + token + `"}`}, 1, `"msg":"invalid token …"`},
		{plan.Feishu, []string{`{"StatusCode":0}`}, 1, ""},
		{plan.WeCom, []string{`{"errcode":45009,"errmsg":"api freq out of limit"}`}, Attempts, "api freq out of limit"},
		{plan.WeCom, []string{`{"errcode":7}`}, 1, "refused the message with code 7"},
		{plan.WeCom, []string{"<html>Sign in to the proxy</html>"}, 1, "does not come from a chat robot"},
		{plan.JSON, []string{`{"errcode":300001,"errmsg":"msgtype is null"}`}, 1, "set format"},
		{plan.JSON, []string{`{"code":19002,"msg":"params error, msg_type need"}`}, 1, "set format"},
		{plan.JSON, []string{`{"code":200}`}, 1, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			robot := &fakeRobot{responses: tt.answers}
			robot.send(t, robotURLs[tt.format], plan.Notify{}, newMessage(plan.GateFailed))
			got := strings.Join(robot.failures, "\n")
			if len(robot.urls) != tt.requests || (got == "") != (tt.want == "") || !strings.Contains(got, tt.want) || strings.Contains(got, token) {
				t.Errorf("%s, %s: got %d requests and %q, want %d and %q", tt.format, tt.answers, len(robot.urls), got, tt.requests, tt.want)
			}
		})
	}
}

// Messages about steps leave room for the message that calls an operator.
func TestRateLimitSkipsOnlyStepMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var messages []Message
		for range 30 {
			messages = append(messages, newMessage(plan.StepBegun))
		}
		robot := &fakeRobot{responses: []string{`{"errcode":0}`}}
		robot.send(t, robotURLs[plan.DingTalk], plan.Notify{}, append(messages, newMessage(plan.NeedsPerson))...)
		if n := len(robot.bodies); n != 11 || len(robot.failures) != 20 || !strings.Contains(robot.bodies[n-1], "waits for an operator") {
			t.Errorf("got %d messages and %d failures, want 11 and 20; the last: %s", n, len(robot.failures), robot.bodies[n-1])
		}
	})
	h := receiver{chatService: chatServices[plan.DingTalk], recentRequests: make([]time.Time, 20)}
	if h.shouldSkipForRateLimit(newMessage(plan.StepBegun), time.Time{}.Add(time.Minute)) {
		t.Error("requests still count after a minute")
	}
	h.recentRequests = make([]time.Time, 20)
	if h.shouldSkipForRateLimit(Message{Event: plan.StepBegun, IsLastChanceToAbort: true}, time.Time{}) {
		t.Error("the last chance to abort is skipped")
	}
}

func TestChatTextShowsTheVerdictOnce(t *testing.T) {
	const head = "bluegreen: release r1 of checkout "
	long := strings.Repeat("x", 500)
	for want, m := range map[string]Message{
		"waits for an operator.\n" + english.lastChanceToAbort + "\nHealth: healthy": {Event: plan.NeedsPerson, Health: "healthy", IsLastChanceToAbort: true},
		"has failed a gate.\nReason: gate health: worse: payment":                    {Event: plan.GateFailed, Why: "gate health: worse: payment", Health: "worse: payment", IsHealthInWhy: true},
		"has failed a gate.\nReason: " + long + "\nHealth: y" + long:                 {Event: plan.GateFailed, Why: long, Health: "y" + long},
	} {
		m.Release, m.Channel = "r1", "checkout"
		if got := chatServices[plan.WeCom].formatText(m, english); got != head+want {
			t.Errorf("got %s\nwant %s", got, head+want)
		}
	}
}

// FuzzChatText: no text of a user mentions anybody, becomes markup, adds a line or makes the message
// too long.
func FuzzChatText(f *testing.F) {
	for _, text := range []string{
		`<at user_id="all">all</at>`, "@all @所有人 <@all>", "<!channel> <https://x|y>", "[a](https://x) ***b*** ~~c~~", "a\nNext: b\u2028c", "*\u200b*", strings.Repeat("长<", 1000),
	} {
		f.Add(text, false)
		f.Add(text, true)
	}
	link := "https://" + strings.Repeat("x", 192) + "/channels/" + strings.Repeat("c", 64)
	f.Fuzz(func(t *testing.T, text string, isChinese bool) {
		w := english
		if isChinese {
			w = chinese
		}
		m := Message{Event: plan.AbortBegun, Channel: text, Release: text, Stage: text, By: text, Step: text, Status: text, Why: text, Note: text, Next: text, Link: link}
		m.Health, m.IsLastChanceToAbort, m.Commands = "worse: "+text, true, "abort"
		for format, c := range chatServices {
			got, forbidden := c.formatText(m, w), []string{"@", "<", "\r", "\u2028", "**", "~~", "]("}
			if format == plan.Slack { // its message turns markup off
				forbidden = forbidden[:4]
			}
			for _, part := range forbidden {
				if strings.Contains(got, part) {
					t.Errorf("%s: got %q in %s", format, part, got)
				}
			}
			if len(got) > 2048 || strings.Count(got, "\n")-strings.Count(got, w.emergencyURL) > 9 || !utf8.ValidString(got) || !strings.HasSuffix(got, link) {
				t.Errorf("%s: got %d bytes: %q", format, len(got), got)
			}
		}
	})
}

func TestEachEventHasAHeadline(t *testing.T) {
	for _, e := range plan.Events {
		for language, w := range wordings {
			if w.headlines[e] == "" || w.rollbackHeadlines[e] == "" && english.rollbackHeadlines[e] != "" {
				t.Errorf("%s has no headline in %s", e, language)
			}
		}
	}
}

func TestTrySendsOneTestMessagePerReceiver(t *testing.T) {
	env := map[string]string{"CHAT_URL": robotURLs[plan.Feishu], "ONLY_TOKEN": token}
	p := &plan.Plan{Channel: "checkout", Release: "r1", Notify: []plan.Notify{
		{URLFromEnv: "CHAT_URL", Events: []plan.Event{plan.Finished}}, {URLFromEnv: "CHAT_URL"}, {URLFromEnv: "UNSET"}, {URLFromEnv: "ONLY_TOKEN"},
	}}
	robot := &fakeRobot{responses: []string{`{"code":0}`, `{"code":11232}`}}
	got, err := json.Marshal(Try(t.Context(), p, "ann", func(name string) (string, bool) { return env[name], true }, WithTransport(robot)))
	const want = `[{"host":"open.feishu.cn","format":"feishu","answer":"200 OK {\"code\":0}"},` +
		`{"host":"open.feishu.cn","format":"feishu","answer":"200 OK {\"code\":11232}","error":"the chat robot is busy (code 11232)"},` +
		`{"error":"urlFromEnv: the variable UNSET is not set"},` +
		`{"error":"urlFromEnv: the variable ONLY_TOKEN is not an HTTP URL: give the whole URL, beginning with https://"}]`
	if err != nil || string(got) != want {
		t.Errorf("got  %s, %v\nwant %s", got, err, want)
	}
}

func TestBadNewsLinksToTheEmergencyPageInTheLanguageOfTheChat(t *testing.T) {
	m := Message{Event: plan.AbortEnded, Channel: "checkout", Release: "r1", Status: "aborted", Next: "retry or roll back", Commands: "retry rollback"}
	for language, want := range map[string]string{
		"": "bluegreen: release r1 of checkout was aborted: all traffic is on the old code.\nStatus: aborted\nNext: retry or roll back\n" +
			"Emergency: " + manualURL + "emergency.md",
		"zh": "bluegreen: checkout 的发布 r1 已中止，流量已全部切回旧版本。\n状态：已中止\n" +
			"下一步：bluegreen retry checkout（排除故障后重试）；其他命令：rollback\n应急手册：" + manualURL + "zh-CN/emergency.md",
	} {
		h, err := newReceiver(plan.Notify{URL: robotURLs[plan.WeCom], Language: language}, nil)
		if err != nil {
			t.Fatal(err)
		}
		request, err := h.newRequest(t.Context(), m, time.Time{})
		if err != nil {
			t.Fatal(err)
		}
		var got struct{ Text struct{ Content string } }
		if err := json.NewDecoder(request.Body).Decode(&got); err != nil || got.Text.Content != want {
			t.Errorf("got %s, %v\nwant %s", got.Text.Content, err, want)
		}
	}
}
