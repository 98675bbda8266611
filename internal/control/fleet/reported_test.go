package fleet

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func reasonsOfEarlierSDK(texts ...string) []sdk.Blocker {
	var c sdk.ChannelReport
	for _, text := range texts {
		c.Blind = append(c.Blind, message.Text(text))
	}
	return ReportedReasons(&c)
}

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
		"order/blue":                         "reported.no-instance",
		"job: a: order/blue":                 "",
		"job: settle: a shard is pending":    "",
		"100% of a custom part":              "",
	} {
		if got := reasonsOfEarlierSDK(text)[0]; got.Code() != want || got.String() != text {
			t.Errorf("%q: got %q with code %q, want code %q", text, got, got.Code(), want)
		}
	}
}

func TestReportedReasonsAreTranslatedOneByOne(t *testing.T) {
	formats := map[string]string{"enumeration": "%s、%s", "reported.group-not-left": "还没有退出 %s"}
	got, _ := message.JoinWithCommas(reasonsOfEarlierSDK("order/blue", "mq: order not left")...).Translate(formats)
	if want := "order/blue、还没有退出 order"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestReportedCodesAreNotReadAgain(t *testing.T) {
	later := message.Format{Code: "reported.later", English: "%s"}
	rep := sdk.Report{Problems: []message.Message{later.New("document is empty")}}
	if got := ReportedReasons(&sdk.ChannelReport{Blind: []sdk.Blocker{later.New("order/blue")}})[0]; !later.Is(got) {
		t.Errorf("got a blocker with the code %q, want %q", got.Code(), later.Code)
	}
	if got := appendProblems(message.Text("behind"), &rep).Args()[1]; !later.Is(got) {
		t.Errorf("got a problem with the code %q, want %q", got.Code(), later.Code)
	}
}

func TestWaitForWaivedInstancesIsFoundByItsCode(t *testing.T) {
	ch := channel()
	ch.Waived = &sdk.PerColor[[]string]{Blue: []string{"order"}}
	for name, tt := range map[string]struct {
		reason sdk.Blocker
		want   bool
	}{
		"other words":        {wiretext.StillListed.With("still there", []message.Message{message.Text("order/blue")}), true},
		"a report of 0.10.0": {message.Text("order/blue still listed"), true},
		"the other colour":   {wiretext.StillListed.New("order/green"), false},
		"another code":       {wiretext.WorkerNotStopped.New("order/blue"), false},
		"no arguments":       {wiretext.StillListed.With("order/blue", nil), false},
	} {
		rep := sdk.Report{Channels: []sdk.ChannelReport{{Channel: ch.Name, Revision: ch.Revision, Blind: []sdk.Blocker{tt.reason}}}}
		if got := waitsOnlyForWaived(ch, &rep); got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}
