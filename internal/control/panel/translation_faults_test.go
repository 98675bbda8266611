package panel

import (
	"context"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// editDocument changes a stored document, as an edit in the Nacos console does.
func (e *testPanel) editDocument(dataID string, edit func(string) string) {
	e.t.Helper()
	old, err := e.memory.Load(e.t.Context(), dataID)
	if err == nil {
		err = e.memory.Publish(e.t.Context(), dataID, edit(old), old)
	}
	if err != nil {
		e.t.Fatal(err)
	}
}

func TestChinesePagesTranslateDamagedDocuments(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		b = b.withHeader("Accept-Language", "zh")
		e.editDocument(catalog.History+"checkout", func(string) string { return "[" })
		_, page := b.do("GET", "/channels/checkout/history", nil)
		wantContains(t, page, "读取发布组 checkout 的历史失败：内容已损坏", "请在 Nacos 控制台恢复")

		e.editDocument(sdk.ChannelDataID("checkout"), strings.NewReplacer("revision: ", "revision: -", "state: idle", "state: x").Replace)
		e.awaitPoll()
		page = b.get("/")
		wantContains(t, page, "必须大于 0，实际是 -", "（应为 idle 或 active）")
		wantNoEnglish(t, "channels", page)
	})
}

func TestChinesePagesTranslateProblemsOfProcesses(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, b *browser) {
		doc, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green})
		if err != nil {
			t.Fatal(err)
		}
		r := newReport(doc.Channel, "", "order", sdk.Blue, 7, "")
		r.Channels[0].Revision, r.Channels[0].Converged = 1, 1
		r.Problems = []message.Message{
			message.Text("channel checkout: the document is missing; keeping revision 1"),
			message.Text("index: the document has changed without a new revision (still 3); publish it again with a higher revision"),
			message.Text("and 2 more"),
		}
		e.memory.PutAgent(r)
		e.awaitPoll()
		page := b.withHeader("Accept-Language", "zh").get("/channels/checkout")
		wantContains(t, page, "发布组 checkout：规则不存在，继续使用规则版本 1；索引：内容变了，规则版本却没变（仍是 3）；请用更高的版本重新下发；另有 2 项")
		wantNoEnglish(t, "channel", page)
	})
}

func TestChinesePagesTranslateFaultsOfSources(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		blocker := handover.Hold{Service: "order", Group: "points", Detail: message.OfError(mq.ErrNoGroup)}
		e := newTestPanel(t, WithMessages(func(context.Context) ([]state.Subscription, error) {
			return []state.Subscription{{Service: "order", Group: "points", Topic: "paid", State: state.SubscriptionColoured, Problem: blocker.Message()}}, nil
		}), WithJobs(func(context.Context) ([]status.Job, error) {
			return []status.Job{
				{Service: "order", Job: "daily_1", Nobody: []message.Message{message.OfError(job.ErrNoJob)}},
				{Service: "order", Job: "daily_2", Error: message.OfError(job.ErrAgreement)},
			}, refusal.FromAnswer(500, "")
		}))
		b := e.browser().withHeader("Accept-Language", "zh")
		b.awaitText("/messages", "order，消费组 points：")
		b.awaitText("/jobs", "服务端返回了错误码 500", "没有这个任务", "分片分配记录无效")
		wantNoEnglish(t, "faults", b.get("/messages")+b.get("/jobs"))
		wantContains(t, e.browser().get("/messages"), "order, group points: no such consumer group")
	})
}
