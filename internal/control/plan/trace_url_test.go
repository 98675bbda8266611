package plan

import (
	"fmt"
	"strings"
	"testing"
)

func TestTraceURL(t *testing.T) {
	for url, want := range map[string]string{
		"https://jaeger.example/trace/{traceId}":                       "",
		"https://grafana.example/explore?orgId=1&q=%22{traceId}%22":    "",
		"https://jaeger.example/trace/":                                "want an HTTP URL with {traceId}",
		"javascript:alert({traceId})":                                  "want an HTTP URL",
		"https://ann:hunter2@jaeger.example/{traceId}":                 "remove the credentials",
		"https://jaeger.example/{traceId}?token=hunter2":               "remove the credentials",
		"https://jaeger.example/{traceId}>)":                           "percent-encode",
		"https://jaeger.example/{traceId}/" + strings.Repeat("x", 600): "the limit is 600",
	} {
		text := fmt.Sprintf("{apiVersion: bluegreen/v1, channel: shop, release: r1, first: blue, deploy: {manual: true}, stages: [{name: prod, traceURL: %q}]}", url)
		_, err := ParseStage(text, "prod")
		if got := fmt.Sprint(err); (err == nil) != (want == "") || !strings.Contains(got, want) || strings.Contains(got, "hunter2") {
			t.Errorf("%s: got %v, want %q", url, err, want)
		}
	}
}
