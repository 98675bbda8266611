// Defect: dubbo-go v3.3.2 can give up an instance after it was selected and before it is called.
// Nothing was sent in this case, but the call fails if the cluster makes only one attempt.
//
// Workaround: the call is repeated once.
//
// Obsolete when: dubbo-go itself selects another instance if it has given up the selected one.
// Until then, unsent recognizes the error of the failover cluster by its text.

package workaround

import (
	"context"
	"errors"
	"strings"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"
)

// Invoke makes a call, and repeats it once if it was never sent. The new attempt uses a list
// without the instance that was given up; the decision stays the same.
func Invoke(ctx context.Context, next base.Invoker, inv base.Invocation) result.Result {
	if hasLateAttempts(next.GetURL()) {
		var end func()
		ctx, end = guardReply(ctx)
		defer end()
	}
	res := invokeWithRecover(ctx, next, inv)
	if res == nil || ctx.Err() != nil || !isUnsentError(res.Error(), next.GetURL()) {
		return res
	}
	return invokeWithRecover(ctx, next, inv)
}

// noProviderText is part of the error text of dubbo-go's failover cluster when it selected no
// instance. The error has no type of its own.
const noProviderText = "No provider is available because can't connect server"

// isUnsentError reports whether the error means that the call was never sent. url is the URL of the
// reference.
func isUnsentError(err error, url *common.URL) bool {
	switch {
	case err == nil:
		return false
	case errors.Is(err, errNoInstanceSelected):
		return true
	case errors.Is(err, base.ErrDestroyedInvoker), errors.Is(err, base.ErrClientClosed):
		return callsSequentially(url)
	}
	return strings.Contains(err.Error(), noProviderText) && callsSequentially(url)
}

// callsSequentially reports whether the cluster of a reference calls one instance at a time, so that the
// error of the last attempt is the error of the call.
func callsSequentially(url *common.URL) bool {
	switch clusterOf(url) {
	case constant.ClusterKeyFailfast, constant.ClusterKeyFailover, constant.ClusterKeyAvailable:
		return true
	}
	return false
}

// clusterOf returns the cluster strategy in the URL of a reference or an instance.
func clusterOf(url *common.URL) string {
	if url == nil {
		return ""
	}
	name := url.GetParam(constant.ClusterKey, "")
	if name == "" && url.SubURL != nil {
		name = url.SubURL.GetParam(constant.ClusterKey, "")
	}
	return name
}
