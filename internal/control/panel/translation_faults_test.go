package panel

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/message/phrase"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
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
		r.Problems = []string{
			"channel checkout: the document is missing; keeping revision 1",
			"index: the document has changed without a new revision (still 3); publish it again with a higher revision",
			"and 2 more",
		}
		e.memory.PutAgent(r)
		e.awaitPoll()
		page := b.withHeader("Accept-Language", "zh").get("/channels/checkout")
		wantContains(t, page, "发布组 checkout：规则不存在，继续使用规则版本 1；索引：内容变了，规则版本却没变（仍是 3）；请用更高的版本重新下发；另有 2 项")
		wantNoEnglish(t, "channel", page)
	})
}

func TestChinesePagesTranslateFaultsOfSources(t *testing.T) {
	const problems = "order, group points: broker b2 is unavailable and may have messages; if it will not return, add --gone-broker b2; " +
		"order, group points_blue: no process consumes in this group: service order has no blue process; " +
		"order on h [b1]: the process has revision 1 of the migration history and needs revision 2"
	memnet.Test(t, func(t *testing.T) {
		e := newTestPanel(t, WithMessages(func(context.Context) ([]state.Subscription, error) {
			return []state.Subscription{{Service: "order", Group: "points", Topic: "paid", State: state.SubscriptionColoured, Problem: problems}}, nil
		}), WithJobs(func(context.Context) ([]status.Job, error) {
			return nil, errors.New("this Nacos lacks the request X; upgrade to Nacos 2.2.3 or later: 302\nthe server has answered with code 500")
		}), WithExplain(func(context.Context, status.Question) ([]status.Explanation, error) {
			return nil, fmt.Errorf("%w: %w", status.ErrCarried, errors.New("tracing: unknown colour letter"))
		}))
		b := e.browser().withHeader("Accept-Language", "zh")
		b.awaitText("/messages", "--gone-broker b2；order，消费组 points_blue", "服务 order 没有蓝组实例；order（h [b1]）：实例的迁移记录是版本 1")
		b.awaitText("/jobs", "这个 Nacos 不支持请求 X", "服务端返回了错误码 500")
		_, page := b.do("GET", "/explain?to=order", nil)
		wantContains(t, page, "表示蓝绿组的字母无效")
		wantNoEnglish(t, "faults", page+b.get("/messages")+b.get("/jobs"))
		wantContains(t, e.browser().get("/messages"), problems)
	})
}

func TestFaultsOfServersAreTranslatedExceptTheirOwnWords(t *testing.T) {
	zh := loadChinese(t)
	for text, want := range map[string]string{
		"invalid RocketMQ name servers (--name-server, NAMESRV_ADDR): no address is configured":          "RocketMQ 的 NameServer 地址（--name-server、NAMESRV_ADDR）有误：没有配置地址",
		"--mq-tls-ca: my ca.pem contains no certificate in the PEM format":                               "--mq-tls-ca：my ca.pem 里没有 PEM 格式的证书",
		"it has a beta release in Nacos; publish or stop the beta first":                                 "它在 Nacos 里有 Beta 发布；请先正式发布或停止 Beta",
		"publish document a: Nacos answers but cannot write: its database is read-only":                  "写入配置 a：Nacos 有响应，但无法写入：它的数据库是只读的",
		"nacos: failed to load a from h:1: Nacos throttles requests: Tps Flow restricted":                "从 Nacos（h:1）读取 a 失败：Nacos 正在限流：Tps Flow restricted",
		"channel c: failed to list brokers: request R to h:1: connection lost: connection reset by peer": "发布组 c：列出 Broker 失败：请求 R（发往 h:1）：连接已断开: connection reset by peer",
	} {
		if got := zh.Translate(phrase.Problem(text)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
