package plan

import (
	"strings"
	"testing"
)

const smallPlan = `apiVersion: bluegreen/v1
channel: checkout
release: r1
first: blue
deploy: {manual: true}
`

func TestNotifySettingsAreValidated(t *testing.T) {
	tests := []struct{ text, want string }{
		{"notify: [{url: 'https://chat.example/hook', events: [aborted], secretFromEnv: S, headersFromEnv: {X-Token: T}}]", ""},
		{"notify: [{urlFromEnv: CHAT_URL, format: dingtalk, secretFromEnv: S, panel: 'https://release.example'}]", ""},
		{"notify: [{url: 'http://x', urlFromEnv: CHAT_URL}]", "notify[0].url: "},
		{"notify: [{urlFromEnv: 'https://x'}]", "notify[0].urlFromEnv: "},
		{"notify: [{urlFromEnv: U, format: DingTalk}]", `notify[0].format: invalid document: "DingTalk" is not a format: want json, dingtalk, feishu, wecom or slack; did you mean dingtalk?`},
		{"notify: [{urlFromEnv: U, format: wecom, secretFromEnv: S}]", "notify[0].secretFromEnv: invalid document: format wecom does not support signatures"},
		{"notify: [{urlFromEnv: U, panel: release.example}]", "notify[0].panel: "},
		{"notify: [{urlFromEnv: U, panel: 'https://x/<!channel>'}]", "notify[0].panel: "},
		{"notify: [{events: [aborted]}]", "notify[0].url: "},
		{"notify: [{url: 'ftp://x'}]", "notify[0].url: "},
		{"notify: [{url: 'http://x', events: [abort]}]", `notify[0].events[0]: invalid document: "abort" is not an event (want begun, `},
		{"notify: [{url: 'http://x', headersFromEnv: {'X Y': T}}]", "notify[0].headersFromEnv.X Y: "},
		{"notify: [{url: 'http://x', headersFromEnv: {Bluegreen-Signature: T}}]", "notify[0].headersFromEnv.Bluegreen-Signature: "},
		{"notify: [{url: 'http://x', secretFromEnv: '$S'}]", "notify[0].secretFromEnv: "},
		{"notify: [{url: 'http://x', secret: abc}]", "notify[0].secret: "},
	}
	for _, tt := range tests {
		_, err := Parse(smallPlan + tt.text)
		switch {
		case (err == nil) != (tt.want == ""):
			t.Errorf("%s: got %v, want %q", tt.text, err, tt.want)
		case err != nil && !strings.Contains(err.Error(), "line 6: "+tt.want):
			t.Errorf("%s: got %v, want %q on line 6", tt.text, err, tt.want)
		}
	}
	n := Notify{Events: []Event{Finished}}
	if n.Wants(Begun) || !n.Wants(Finished) || !(&Notify{}).Wants(Begun) {
		t.Error("Wants does not follow events")
	}
}
