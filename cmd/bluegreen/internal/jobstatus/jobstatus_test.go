package jobstatus

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/test/messagetest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestReasonsWhyNoProcessRunsAJobAreTranslated(t *testing.T) {
	out := status.JobColor{Color: sdk.Blue, Processes: 2, Stage: sdk.Out}
	runs := func(c sdk.Color, processes int) status.JobColor {
		return status.JobColor{Color: c, Processes: processes, Runs: true}
	}
	members := []status.JobMember{{ID: "a"}}
	for want, s := range map[string]statusBuilder{
		"任务自 2026-01-02 03:04:05 UTC 起暂停，操作人：ann: 对账": {Hold: &status.JobNote{At: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), By: "ann", Reason: "对账"}},
		"蓝组（2 个实例）处于 out 阶段，绿组没有实例注册该任务":              {Members: members, Colors: []status.JobColor{out, runs(sdk.Green, 0)}},
		"蓝组和绿组可以执行该任务":                                {Members: members, Colors: []status.JobColor{runs(sdk.Blue, 1), runs(sdk.Green, 1)}},
		"绿组实例的任务定义与当前定义不同":                            {Revision: 1, Members: members, Colors: []status.JobColor{out, runs(sdk.Green, 1)}},
		"--lane f1": {Service: "order", Job: "daily", Members: []status.JobMember{{Lane: "f1"}}},
	} {
		messagetest.WantChinese(t, message.Join(s.blockers()...), want)
	}
}
