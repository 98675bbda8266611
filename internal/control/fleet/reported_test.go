package fleet

import (
	"strings"
	"testing"
)

// The texts are spelled out, because released processes send exactly these.
func TestReportedReasonsGetCodesAndKeepTheirText(t *testing.T) {
	for text, want := range map[string]string{
		"registry: held":                     "reported.registry-deferred",
		"registry: pending":                  "reported.registry-pending",
		"registry: overridden":               "reported.registry-overridden",
		"registry: not owned":                "reported.registry-not-owned",
		"registry: not subscribed to order":  "reported.not-subscribed",
		"guard: pending":                     "reported.guard-pending",
		"guard: has not looked yet":          "reported.guard-not-checked",
		"guard: registry unread":             "reported.guard-unread",
		"mq: history of handovers":           "reported.migrations-unread",
		"mq: order__blue not joined":         "reported.group-not-joined",
		"mq: order not left":                 "reported.group-not-left",
		"job: ElasticJob's tree unread":      "reported.elasticjob-unread",
		"job: settle pending":                "reported.job-pending",
		"order/blue still listed":            "reported.still-listed",
		"order/blue has no ready connection": "reported.no-ready-connection",
		"rpc: panicked":                      "reported.part-panicked",
		"order/blue":                         "",
		"job: settle: a shard is pending":    "",
		"100% of a custom part":              "",
	} {
		if got := describeReportedReasons([]string{text}); got.Code() != want || got.String() != text {
			t.Errorf("%q: got %q with code %q, want code %q", text, got, got.Code(), want)
		}
	}
}

func TestReportedReasonsAreTranslatedOneByOne(t *testing.T) {
	formats := map[string]string{"enumeration": "%s、%s", "reported.group-not-left": "还没有退出 %s"}
	got, _ := describeReportedReasons(strings.Split("order/blue,mq: order not left", ",")).Translate(formats)
	if want := "order/blue、还没有退出 order"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
