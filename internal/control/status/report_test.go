package status

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/outbound"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

func TestReportEscapesUserText(t *testing.T) {
	const text = "a|b\n# head <img src=x> [x](http://evil.example) **bold** `code` @all \x1b[2J"
	r := &Report{Release: "r_1", Why: message.Text(text), Log: []record.Change{{By: text, Why: message.Text(text), Input: record.Override}}, Plan: "note: |\n  ```\n  # head\n"}
	report, plan, _ := strings.Cut(r.Markdown(), "## Plan\n\n")
	for _, markup := range []string{"a|b", "\n# head", "<img", "[x]", "http://", "**bold", " `code", "@all", "\x1b", "r_1"} {
		if strings.Contains(report, markup) {
			t.Errorf("the report contains %q:\n%s", markup, report)
		}
	}
	if n := strings.Count(report, `a\|b \# head &lt;img src=x&gt;`); n != 5 {
		t.Errorf("the text stands %d times in the report, want 5:\n%s", n, report)
	}
	if want := "````yaml\n" + r.Plan + "````\n"; plan != want {
		t.Errorf("got the plan\n%s\nwant\n%s", plan, want)
	}
}

func TestReportRedactsSecretsInURLs(t *testing.T) {
	for text, want := range map[string]string{
		"notify: [{url: https://oapi.dingtalk.com/robot/send?access_token=s3cret}]": "notify: [{url: https://oapi.dingtalk.com/…}]",
		`url: "http://ann:s3cret@ci:8080/hook/s3cret" # x`:                          `url: "http://ci:8080/…" # x`,
		"address: http://prometheus:9090\nnote: a@b":                                "address: http://prometheus:9090\nnote: a@b",
	} {
		if got := outbound.RedactURLs(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
