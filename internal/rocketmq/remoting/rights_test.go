package remoting

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/messagetest"
)

func TestRefusalsNameTheNeededRightInBothLanguages(t *testing.T) {
	const needs, needsInChinese = " (with access control, the account needs ", "（开启 ACL 时，账号需要以下权限："
	for _, c := range []struct {
		answer           AnswerError
		english, chinese string
	}{
		{AnswerError{Request: ReqGetMaxOffset, Code: CodeNoPermission, Remark: "denied"}, "denied" + needs + "Get on the topic)", "denied" + needsInChinese + "Topic 的 Get）"},
		{AnswerError{Request: ReqUpdateGroup, Remark: "AclException"}, "AclException" + needs + "admin: true)", needsInChinese + "admin: true）"},
		{AnswerError{Request: ReqGetMaxOffset, Remark: "not now"}, "not now", "：not now"},
	} {
		if got := c.answer.Reason().String(); got != c.english {
			t.Errorf("got %q, want %q", got, c.english)
		}
		messagetest.WantChinese(t, c.answer.Message(), c.chinese)
	}
}
