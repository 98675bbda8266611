// Defect: dubbo-go v3.3.3 can give up an instance after it was selected and before it is called.
// Nothing was sent in this case, but the call fails if the cluster makes only one attempt.
//
// Workaround: the call is repeated once, if this process has proof that no attempt has left it. The text of an
// error is no proof, because a provider can pass on the error of its own call.
//
// Obsolete when: dubbo-go itself selects another instance if it has given up the selected one.

package workaround

import (
	"context"
	"errors"
	"regexp"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"
)

// Invoke makes a call, and repeats it once if it was never sent. The new attempt uses a list
// without the instance that was given up; the decision stays the same.
func Invoke(ctx context.Context, next base.Invoker, inv base.Invocation) result.Result {
	res := next.Invoke(ctx, inv)
	if res != nil && res.Error() != nil {
		if _, mayBeSent := inv.GetAttribute(sentAttribute); !mayBeSent && ctx.Err() == nil && isUnsentError(res.Error(), next.GetURL()) {
			res = next.Invoke(ctx, inv)
		}
	}
	recordReturn(next.GetURL(), inv, res)
	if res != nil && isClosedInvokerError(res.Error()) {
		res.SetError(endedCallError{res.Error()})
	}
	return res
}

// endedCallError is the error of a closed invoker after its call has ended. A filter may return it as the result of
// another call, and it proves nothing about that one.
type endedCallError struct{ error }

func (e endedCallError) Unwrap() error { return e.error }

// sentAttribute marks an invocation with a failed attempt that a provider may have received. A successful attempt
// needs no mark, because it ends the call.
const sentAttribute = "bluegreen.sent"

// recordAttempt sets [sentAttribute] after a failed attempt, unless the invoker has refused to send it.
func recordAttempt(inv base.Invocation, res result.Result) {
	if res != nil && res.Error() != nil && !isClosedInvokerError(res.Error()) {
		inv.SetAttribute(sentAttribute, true)
	}
}

// isClosedInvokerError reports whether err is a value that the invokers of all protocols return before they write.
// An error from the network is never identical with these values.
func isClosedInvokerError(err error) bool {
	_, isOfOtherCall := errors.AsType[endedCallError](err)
	return !isOfOtherCall && (errors.Is(err, base.ErrDestroyedInvoker) || errors.Is(err, base.ErrClientClosed))
}

// noSelection matches the errors of a cluster that has selected no instance. They have no type of their own.
var noSelection = regexp.MustCompile(`^invoker is nil$|No provider is available because can't connect server$`)

// isUnsentError reports whether another list may help a call without a sent attempt. url is the URL of the reference.
func isUnsentError(err error, url *common.URL) bool {
	return callsSequentially(url) && (isClosedInvokerError(err) || noSelection.MatchString(err.Error()))
}

// callsSequentially reports whether the cluster of a reference calls one instance at a time, and none after a
// success. All its attempts then have the invocation of the call.
func callsSequentially(url *common.URL) bool {
	switch ClusterOf(url) {
	case constant.ClusterKeyFailfast, constant.ClusterKeyFailover, constant.ClusterKeyAvailable, constant.ClusterKeyFailsafe, constant.ClusterKeyFailback:
		return true
	}
	return false
}

// ClusterOf returns the cluster strategy in the URL of a reference or an instance.
func ClusterOf(url *common.URL) string {
	if url == nil {
		return ""
	}
	name := url.GetParam(constant.ClusterKey, "")
	if name == "" && url.SubURL != nil {
		name = url.SubURL.GetParam(constant.ClusterKey, "")
	}
	return name
}
