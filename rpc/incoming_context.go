package rpc

import (
	"context"
	"maps"
	"strings"

	"dubbo.apache.org/dubbo-go/v3/common/constant"

	"github.com/bluegreen-go/bluegreen/tracing"
)

// isIncomingCall reports whether ctx belongs to a call that this process has received. Attachments alone are no sign
// of that, because programs put their own into any context.
func isIncomingCall(ctx context.Context) bool {
	return ctx.Value(incomingCallKey{}) != nil || incomingAttachments(ctx) != nil
}

// incomingAttachments returns the attachments in ctx if they are those of a received call, or a copy of them. The
// dubbo protocol adds the caller's address to them, and triple adds the headers of gRPC.
func incomingAttachments(ctx context.Context) map[string]any {
	attachments, _ := ctx.Value(constant.AttachmentKey).(map[string]any)
	contentType, _ := attachments["content-type"].([]string)
	if attachments[constant.RemoteAddr] != nil || len(contentType) == 1 && strings.HasPrefix(contentType[0], "application/grpc") {
		return attachments
	}
	return nil
}

// decisionsInAttachments returns the decisions of a received call whose handler has kept only its attachments, or "".
func decisionsInAttachments(ctx context.Context) (text string) {
	if ctx.Value(incomingCallKey{}) != nil { // the provider's filter has read them
		return ""
	}
	switch v := incomingAttachments(ctx)[tracing.Key].(type) {
	case string:
		text = v
	case []string:
		if len(v) == 1 {
			text = v[0]
		}
	}
	return strings.TrimSuffix(text, sdkCallerSuffix)
}

// withOwnAttachments copies the attachments of a received call. dubbo-go uses the same map for its reply, and adds a value
// there with which each later call of that context would fail.
func withOwnAttachments(ctx context.Context) context.Context {
	if attachments, ok := ctx.Value(constant.AttachmentKey).(map[string]any); ok {
		return context.WithValue(ctx, constant.AttachmentKey, maps.Clone(attachments))
	}
	return ctx
}
