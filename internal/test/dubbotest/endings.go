package dubbotest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/filter"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"
	triple "dubbo.apache.org/dubbo-go/v3/protocol/triple/triple_protocol"

	"github.com/apache/dubbo-go-hessian2/java_exception"

	"github.com/bluegreen-go/bluegreen/internal/test/endings"
	"github.com/bluegreen-go/bluegreen/internal/test/tracedteam"
)

// Further endings, which are not in the table.
const (
	HandlerListsAttachments endings.Ending = "handler lists its attachments"
	HandlerDescribesTrace   endings.Ending = "handler describes its trace" // the plan is a [tracedteam.Habit]
	FilterCalls             endings.Ending = "filter makes calls"          // it executes the plan, and returns the answers as an error
)

const (
	endingKey   = "test-ending"
	responseKey = "test-response"
	// lateTimeout is the timeout of a call with [endings.HandlerAnswersLate].
	lateTimeout = 500 * time.Millisecond

	providerFilterName = "testProvider"
	callerFilterName   = "testCaller"
)

// errSecret has a text that must not leave the process in a report.
var errSecret = errors.New(ErrorText)

// ErrorText is the text of the errors and panics of all endings.
const ErrorText = "card 4711 is blocked"

// CallWith makes one call that the provider ends in the given way. A reply is followed by the attachments of the
// response. Both nodes need [Overrides.HasFilters]. A late handler waits at the gate, and then for the length of
// the timeout.
func (n *Node) CallWith(iface, plan string, e endings.Ending) Result {
	n.t.Helper()
	a := n.runCommand(command{Op: "call", Iface: iface, Arg: plan, Ending: e})
	return Result{a.Replies, a.Errors}
}

// callWithEnding makes a call with the tag of the node and the ending of the command, if they have one.
func (n *node) callWithEnding(ctx context.Context, c command) (string, error) {
	if tag := n.cfg.Overrides.CallTag; tag != "" {
		ctx = withAttachment(ctx, constant.Tagkey, tag)
	}
	if c.Ending == "" {
		return n.call(ctx, c.Iface, c.Arg)
	}
	ctx = withAttachment(ctx, endingKey, string(c.Ending))
	if c.Ending == HandlerDescribesTrace {
		ctx, own := tracedteam.Habit(c.Arg).Prepare(ctx)
		for name, value := range own {
			ctx = withAttachment(ctx, name, value)
		}
		return n.call(ctx, c.Iface, "")
	}
	if c.Ending == endings.HandlerAnswersLate {
		ctx = withAttachment(ctx, constant.TimeoutKey, lateTimeout.String())
		if !strings.HasPrefix(c.Iface, dubboProtocolPrefix) { // with the dubbo protocol, the two limits would race for the error
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, lateTimeout)
			defer cancel()
		}
	}
	if strings.HasSuffix(c.Iface, Async) { // the filter runs before the response arrives
		return n.call(ctx, c.Iface, c.Arg)
	}
	var attachments string
	reply, err := n.call(context.WithValue(ctx, responseAttachmentsKey{}, &attachments), c.Iface, c.Arg)
	return reply + attachments, err
}

// responseAttachmentsKey is the context key of the text that receives the attachments of a response.
type responseAttachmentsKey struct{}

// endInHandler returns the reply or the error of an ending. isEnded is false if the handler works as usual.
func (n *node) endInHandler(ctx context.Context) (reply string, isEnded bool, err error) {
	attachments, _ := ctx.Value(constant.AttachmentKey).(map[string]any)
	switch endings.Ending(firstValue(attachments[endingKey])) {
	case endings.HandlerFails:
		return "", true, errSecret
	case endings.HandlerRejects:
		return "", true, triple.NewError(triple.CodeNotFound, errSecret)
	case endings.HandlerThrows:
		return "", true, java_exception.NewIllegalStateException(ErrorText)
	case endings.HandlerPanics, endings.MiddlewareRecovers:
		panic(ErrorText) //nolint:forbidigo // the ending is this panic
	case endings.HandlerDereferencesNil:
		missing, _ := attachments["missing"].(*Config)
		return missing.App, true, nil
	case endings.HandlerAnswersLate:
		<-n.stepState.enterGate()
		<-time.After(lateTimeout)
	case endings.HandlerAnswersBadly:
		return "\xff", true, nil
	case HandlerDescribesTrace:
		return tracedteam.DescribeContext(ctx), true, nil
	case HandlerListsAttachments:
		return listAttachments(attachments), true, nil
	}
	return "", false, nil
}

// firstValue returns the text of an attachment of either protocol.
func firstValue(attachment any) string {
	if values, ok := attachment.([]string); ok && len(values) > 0 {
		return values[0]
	}
	text, _ := attachment.(string)
	return text
}

// listAttachments returns the sorted names of attachments. Those of the test also have their values.
func listAttachments(attachments map[string]any) string {
	names := slices.Sorted(maps.Keys(attachments))
	for i, name := range names {
		if strings.HasPrefix(name, "test-") {
			names[i] += "=" + firstValue(attachments[name])
		}
	}
	return " {" + strings.Join(names, ", ") + "}"
}

func (n *node) registerFilters() {
	extension.SetFilter(providerFilterName, func() filter.Filter { return providerFilter{n} })
	extension.SetFilter(callerFilterName, func() filter.Filter { return callerFilter{} })
}

// providerFilter is a filter of the application. It causes the endings of filters.
type providerFilter struct{ node *node }

// Invoke implements filter.Filter.
func (f providerFilter) Invoke(ctx context.Context, next base.Invoker, inv base.Invocation) (res result.Result) {
	failure := &result.RPCResult{Err: triple.NewError(triple.CodeInternal, errSecret)}
	switch endings.Ending(firstValue(inv.GetAttachmentInterface(endingKey))) {
	case endings.MiddlewareFails:
		return failure
	case endings.MiddlewareRefuses:
		return &result.RPCResult{}
	case endings.MiddlewarePanics:
		panic(ErrorText) //nolint:forbidigo // the ending is this panic
	case endings.MiddlewareFailsAfter:
		next.Invoke(ctx, inv)
		return failure
	case endings.MiddlewareRecovers:
		defer func() {
			_ = recover()
			res = failure
		}()
	case endings.MiddlewareDropsContext:
		ctx = context.Background()
	case FilterCalls:
		plan, _ := inv.Arguments()[0].(string)
		answers, err := f.node.executeCallPlan(withAttachment(ctx, endingKey, ""), plan)
		return &result.RPCResult{Err: fmt.Errorf("the filter got %s, error %w", answers, err)}
	}
	return next.Invoke(ctx, inv)
}

// OnResponse implements filter.Filter. It adds an attachment to the response.
func (providerFilter) OnResponse(_ context.Context, res result.Result, _ base.Invoker, inv base.Invocation) result.Result {
	res.AddAttachment(responseKey, inv.MethodName())
	return res
}

// callerFilter records the attachments of responses.
type callerFilter struct{}

// Invoke implements filter.Filter.
func (callerFilter) Invoke(ctx context.Context, next base.Invoker, inv base.Invocation) result.Result {
	return next.Invoke(ctx, inv)
}

// OnResponse implements filter.Filter.
func (callerFilter) OnResponse(ctx context.Context, res result.Result, _ base.Invoker, _ base.Invocation) result.Result {
	if text, ok := ctx.Value(responseAttachmentsKey{}).(*string); ok {
		*text = listAttachments(res.Attachments())
	}
	return res
}
