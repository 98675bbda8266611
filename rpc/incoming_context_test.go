package rpc

import (
	"context"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/common/constant"

	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestOnlyAReceivedCallMakesAContextARequest(t *testing.T) {
	with := func(ctx context.Context, attachments map[string]any) context.Context {
		return context.WithValue(ctx, constant.AttachmentKey, attachments)
	}
	own, received := map[string]any{"tenant": "a", tracing.Key: "#9"}, &incomingCall{Context: t.Context()}
	for name, c := range map[string]struct {
		ctx       context.Context
		isRequest bool
		decisions string
	}{
		"own attachments":             {ctx: with(t.Context(), own)},
		"headers of an HTTP request":  {ctx: with(t.Context(), map[string]any{"content-type": []string{"application/json"}})},
		"a handler replaces them":     {ctx: with(received, own), isRequest: true},
		"a copy from triple":          {with(t.Context(), map[string]any{"content-type": []string{"application/grpc+proto"}, tracing.Key: []string{"#1!"}}), true, "#1"},
		"a copy from the dubbo codec": {with(t.Context(), map[string]any{constant.RemoteAddr: "10.0.0.1:1", tracing.Key: "#2"}), true, "#2"},
	} {
		if got, decisions := isIncomingCall(c.ctx), decisionsInAttachments(c.ctx); got != c.isRequest || decisions != c.decisions {
			t.Errorf("%s: got %t and %q, want %t and %q", name, got, decisions, c.isRequest, c.decisions)
		}
	}
}

func TestDetachedContextKeepsTheAttachmentsOfTheRequest(t *testing.T) {
	received := map[string]any{"tenant": "a"}
	work := tracing.Detach(context.WithValue(&incomingCall{Context: t.Context()}, constant.AttachmentKey, received))
	received["of the reply"] = true
	if got, _ := work.Value(constant.AttachmentKey).(map[string]any); len(got) != 1 || got["tenant"] != "a" {
		t.Errorf("got %v, want only the tenant", got)
	}
}
