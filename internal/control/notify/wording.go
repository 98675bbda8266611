package notify

import (
	"fmt"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
)

// wording has the texts of chat messages in one language. Steps, reasons and verdicts are the same in all
// languages, as the command prints them.
type wording struct {
	// Formats. title takes the release, the channel, the result of stage, and the headline.
	title, stage, line string

	headlines, rollbackHeadlines                    map[plan.Event]string
	otherHeadline, failedAbort, waitsInBlockedAbort string
	hasNewCodeTraffic, lastChanceToAbort            string
	harm                                            string // the headline for [Message.IsHarm]
	emergencyURL                                    string

	words map[string]string // translations of labels and statuses
	next  func(Message) string
}

const manualURL = "https://github.com/bluegreen-go/bluegreen/blob/main/docs/"

// wordings has the values of [plan.Notify.Language].
var wordings = map[string]*wording{"en": english, "zh": chinese}

var english = &wording{
	title: "release %s of %s%s %s.", stage: " (stage %s)", line: "%s: %s",
	headlines: map[plan.Event]string{
		plan.Begun:       "has begun",
		plan.StepBegun:   "has begun a step",
		plan.StepEnded:   "has completed a step",
		plan.StepFailed:  "has stopped: a step has failed",
		plan.GateFailed:  "has failed a gate",
		plan.AbortBegun:  "is being aborted",
		plan.AbortEnded:  "was aborted: all traffic is on the old code",
		plan.NeedsPerson: "waits for an operator",
		plan.Finished:    "is over",
		testEvent:        "will report here. This is a test",
	},
	rollbackHeadlines: map[plan.Event]string{
		plan.AbortBegun:  "is being rolled back",
		plan.StepBegun:   "has begun a step of its rollback",
		plan.StepEnded:   "has completed a step of its rollback",
		plan.StepFailed:  "cannot complete its rollback: a step has failed",
		plan.NeedsPerson: "waits for an operator in its rollback",
		plan.Finished:    "was rolled back: all traffic is on the old code",
	},
	otherHeadline:       "has changed",
	harm:                "continues, but users fare worse than before it",
	failedAbort:         "cannot complete its abort",
	waitsInBlockedAbort: "waits for an operator: its abort is blocked",
	hasNewCodeTraffic:   "The new code still gets requests.",
	lastChanceToAbort:   "Last chance to abort: the old code will be replaced as soon as the new code is accepted.",
	emergencyURL:        manualURL + "emergency.md",
	next:                func(m Message) string { return m.Next },
}

var chinese = &wording{
	title: "%[2]s%[3]s 的发布 %[1]s %[4]s。", stage: "（%s 环境）", line: "%s：%s",
	headlines: map[plan.Event]string{
		plan.Begun:       "已开始",
		plan.StepBegun:   "进入下一步",
		plan.StepEnded:   "完成了一步",
		plan.StepFailed:  "有步骤失败，已停在原地",
		plan.GateFailed:  "未通过门禁",
		plan.AbortBegun:  "正在中止",
		plan.AbortEnded:  "已中止，流量已全部切回旧版本",
		plan.NeedsPerson: "等待人工处理",
		plan.Finished:    "已结束",
		testEvent:        "的通知会发到这里，本条是测试",
	},
	rollbackHeadlines: map[plan.Event]string{
		plan.AbortBegun:  "正在回滚",
		plan.StepBegun:   "回滚进入下一步",
		plan.StepEnded:   "回滚完成了一步",
		plan.StepFailed:  "回滚受阻，有步骤失败",
		plan.NeedsPerson: "回滚中，等待人工处理",
		plan.Finished:    "已回滚，流量全部在旧版本",
	},
	otherHeadline:       "状态有变化",
	harm:                "仍在继续，但用户请求比发布前更差",
	failedAbort:         "中止受阻",
	waitsInBlockedAbort: "中止受阻，等待人工处理",
	hasNewCodeTraffic:   "尚未止血：新版本仍在接收请求。",
	lastChanceToAbort:   "这是中止的最后机会：新版本验收通过后，旧版本随即被摘流并替换。",
	emergencyURL:        manualURL + "zh-CN/emergency.md",
	words: map[string]string{
		"Status": "状态", "Step": "步骤", "Reason": "原因", "Health": "健康结论", "By": "操作人", "Note": "备注", "Next": "下一步",
		"Users": "用户影响", "Cause": "问题定位", "Example": "请求样本", "Dead letters": "死信", "Still working": "仍在运行", "Emergency": "应急手册", "Panel": "控制台",
		"running": "进行中", "holding": "观察中", "waiting": "待人工确认", "paused": "已暂停", "failed": "失败", statusAborting: "中止中",
		"aborted": "已中止", "completed": "已完成", statusRolledBack: "已回滚", "gate": "门禁", "runner": "执行进程",
	},
	next: chineseCommands,
}

func chineseCommands(m Message) string {
	effects := map[string]string{"run": "继续执行发布", "promote": "处理或确认后继续", "resume": "恢复发布", "retry": "排除故障后重试", "abort": "新版本有问题时中止", "rollback": "回滚，重新部署旧版本"}
	var all []string
	if m.IsUnstored && m.HasNewCodeTraffic {
		all = append(all, "先停掉新版本的实例止血")
	}
	if m.IsUnstored {
		all = append(all, "恢复 Nacos 或它的数据库；不要结束执行进程，它会一直重试")
	}
	next, others, _ := strings.Cut(m.Commands, " ")
	if next != "" {
		all = append(all, fmt.Sprintf("bluegreen %s %s（%s）", next, m.Channel, effects[next]))
	}
	if others != "" {
		all = append(all, "其他命令："+strings.ReplaceAll(others, " ", "、"))
	}
	return strings.Join(all, "；")
}
