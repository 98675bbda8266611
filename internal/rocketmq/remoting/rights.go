package remoting

import (
	"errors"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// IsForbidden reports whether a broker refused a request because the client lacks the permission.
// Managed brokers and brokers with access control do this.
func IsForbidden(err error) bool {
	answer, ok := errors.AsType[*AnswerError](err)
	return ok && (answer.Code == CodeNoPermission || answer.Code == CodeNotSupported || answer.isFromACL1())
}

// isFromACL1 reports whether ACL 1.0 has refused the request. It answers with an exception, and has no code of its own.
func (e *AnswerError) isFromACL1() bool { return strings.Contains(e.Remark, "AclException") }

// right is a permission of an account.
type right struct {
	name  string
	scope message.Format // takes the name; zero if the name says all
}

// neededRights contains what an account needs for a request, in the words of ACL 1.0 and of ACL 2.0.
var neededRights = map[int]struct{ acl1, acl2 right }{
	ReqUpdateGroup:           {right{name: "admin: true"}, right{"Create", textRightGroup}},
	ReqDeleteGroup:           {right{name: "admin: true"}, right{"Delete", textRightGroup}},
	ReqUpdateTopic:           {right{name: "admin: true"}, right{"Create", textRightRetry}},
	ReqDeleteTopicBroker:     {right{name: "admin: true"}, right{"Delete", textRightRetry}},
	ReqPullMessage:           {right{"SUB", textRightBoth}, right{"Sub", textRightBoth}},
	ReqUpdateConsumerOffset:  {right{"SUB", textRightBoth}, right{"Sub", textRightBoth}},
	ReqHeartbeat:             {right{"SUB", textRightBoth}, right{"Sub", textRightBoth}},
	ReqGetConsumerList:       {right{"SUB", textRightGroup}, right{"Get", textRightGroup}},
	ReqGetAllGroups:          {acl2: right{name: "List on Group:*"}},
	ReqGetGroupConfig:        {acl2: right{"Get", textRightGroup}},
	ReqGetConsumerConnection: {acl2: right{"Get", textRightGroup}},
	ReqQueryConsumerOffset:   {acl2: right{"Get", textRightBoth}},
	ReqGetMaxOffset:          {acl2: right{"Get", textRightTopic}},
	ReqGetMinOffset:          {acl2: right{"Get", textRightTopic}},
	ReqSearchOffset:          {acl2: right{"Get", textRightTopic}},
}

// Reason returns the server's reason, and the right that the request needs if the server has denied it.
func (e *AnswerError) Reason() message.Message {
	remark, needed := e.Remark, right{}
	switch {
	case e.isFromACL1(): // CLASS: REASON, PLACE IN THE CODE
		remark, _, _ = strings.Cut(strings.TrimPrefix(remark, "org.apache.rocketmq.acl.common."), ", org.apache.rocketmq.")
		needed = neededRights[e.Request].acl1
	case e.Code == CodeNoPermission:
		needed = neededRights[e.Request].acl2
	}
	switch {
	case needed.name == "":
		return message.Text(remark)
	case needed.scope.Code == "":
		return textNeedsRight.New(remark, needed.name)
	}
	return textNeedsRight.New(remark, needed.scope.New(needed.name))
}
