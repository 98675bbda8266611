package bluegreen

import (
	"context"
	"slices"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// ContextWithColor returns the context of a request that has arrived with a colour in a channel. It is for tests. The
// channel does not have to exist. The request keeps its other colours and its lane from ctx.
//
// An App with a colour of its own replaces the colour for its active channel, as it does for each request.
func (a *App) ContextWithColor(ctx context.Context, channel string, color sdk.Color) context.Context {
	given := sdk.Decision{Channel: channel, Color: color, Revision: 1}
	if ch := a.client.Rules().Channel(channel); ch != nil {
		given.Revision = ch.Revision
	}
	before := tracing.FromContext(ctx)
	others := slices.DeleteFunc(slices.Clone(before.Decisions()), func(d sdk.Decision) bool { return d.Channel == channel })
	ctx, _ = a.tracer.ReceiveDirect(ctx, string(tracing.Append(nil, before.Lane(), before.Seed(), append(others, given))))
	return ctx
}

// ColorOf returns the colour that the request, message or job run in ctx has in a channel. It returns [sdk.Neutral] if
// there is none, as between releases.
func ColorOf(ctx context.Context, channel string) sdk.Color {
	decision, _ := sdk.Find(tracing.FromContext(ctx).Decisions(), channel)
	return decision.Color
}
