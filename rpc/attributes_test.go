package rpc

import (
	"context"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"

	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// For a request from a caller without the SDK, the receiving process decides, and its rules see the
// attachments as attributes. triple sends their names in lower case, the dubbo protocol sends them
// unchanged.
func TestAttachmentsAreAttributes(t *testing.T) {
	for _, tt := range []struct{ sent, rule string }{{"userId", "userId"}, {"userid", "userId"}, {"userId", "userid"}} {
		t.Run(tt.sent+" for a rule about "+tt.rule, func(t *testing.T) {
			ch := checkoutChannel(sdk.UseOther)
			ch.Entry = []sdk.EntryRule{{Name: "testers", Color: sdk.Green, When: []condition.Condition{{Attribute: tt.rule, In: []string{"ann"}}}}}
			ch.Requires = ch.Needs()
			p := newCallPath(t, sdk.Identity{Service: "gateway"}, ch)
			inv := newInvocation()
			inv.SetAttachment(tt.sent, []string{"ann"}) // the type that triple uses
			var got sdk.Decision
			handler := &instance{url: p.instances[0].GetURL(), onInvoke: func(ctx context.Context, _ base.Invocation) result.Result {
				got, _ = sdk.Find(tracing.FromContext(ctx).Decisions(), "checkout")
				return &result.RPCResult{}
			}}
			p.provider.Invoke(t.Context(), handler, inv)
			if got.Color != sdk.Green {
				t.Errorf("decided %+v, want green by the rule", got)
			}
		})
	}
}
