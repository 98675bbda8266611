package rpc

import (
	"dubbo.apache.org/dubbo-go/v3/protocol/base"

	"github.com/bluegreen-go/bluegreen/internal/registry/javarule"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// writeColorAttachmentsForJava sets the attachments by which Java services route, for the channels that have
// [sdk.Channel.Java]. It replaces or clears those that a handler's context passes on. Like [writeDecisions],
// it does not touch an attachment that is already right.
func writeColorAttachmentsForJava(rules *sdk.Rules, trail *tracing.Trail, inv base.Invocation) {
	for _, ch := range rules.Channels() {
		if ch.Java == nil {
			continue
		}
		name, want := javarule.Attachment(ch.Name), ""
		if color := colorForJava(ch, trail, inv); color != sdk.Neutral {
			want = color.String()
		}
		if is, _ := inv.GetAttachment(name); is != want {
			inv.SetAttachment(name, want)
		}
	}
}

// colorForJava returns the colour that the called process has to call in a channel, or
// [sdk.Neutral] for any.
func colorForJava(ch *sdk.Channel, trail *tracing.Trail, inv base.Invocation) sdk.Color {
	if c := callOf(inv); c != nil {
		// A member of the channel calls its own colour, also if it stands in for the decided one.
		if d, _ := c.Decided(); d.Channel == ch.Name && d.Color != sdk.Neutral {
			return d.Color
		}
	}
	if d, found := sdk.Find(trail.Decisions(), ch.Name); found && (ch.IsActive() || d.Revision > ch.Revision) {
		return d.Color
	}
	return sdk.Neutral
}
