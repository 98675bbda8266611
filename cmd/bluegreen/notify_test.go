package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
)

func TestNotifySendsTestMessages(t *testing.T) {
	robot := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer := `{"errcode":93000,"errmsg":"invalid webhook url"}`
		if body, _ := io.ReadAll(r.Body); r.URL.Query().Get("key") == "right" && strings.Contains(string(body), `"msgtype":"text"`) {
			answer = `{"errcode":0,"errmsg":"ok"}`
		}
		_, _ = io.WriteString(w, answer)
	}))
	defer robot.Close()
	withRobot := writeTempFile(t, "robot.yaml", manualPlan+"notify: [{urlFromEnv: CHAT_URL}]\n")
	for _, tt := range []struct {
		key, line string
		exit      int
		want      string
	}{
		{"right", withRobot, exit.OK, "): delivered\n  answer: 200 OK {\"errcode\":0"},
		{"wrong", withRobot, exit.ProblemsFound, "): not delivered: the chat robot refused the message with code 93000: copy the webhook URL of the chat robot again\n  answer: 200 OK {\"errcode\":93000"},
		{"wrong", withRobot + " -o json", exit.ProblemsFound, `"format": "wecom"`},
		{"right", writeTempFile(t, "none.yaml", manualPlan), exit.Usage, "has no notification receivers"},
	} {
		t.Setenv("CHAT_URL", robot.URL+"/cgi-bin/webhook/send?key="+tt.key)
		(&testCLI{t: t}).expectExit("notify test "+tt.line, tt.exit, tt.want)
	}
}
