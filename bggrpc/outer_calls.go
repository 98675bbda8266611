package bggrpc

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// With ServerOptions, Kratos' middleware and grpc.UnaryInterceptor run outside the interceptors of this
// package, so their context has no trail. Their calls find the request by its transport stream. A stats handler would run
// before them, but makes grpc-go allocate 22 more objects in each call, also between releases.

// transportStream is grpc-go's stream of one incoming call. Its context ends with the call.
type transportStream interface {
	Context() context.Context
	Method() string
}

// sharedRequest is a request that outer interceptors can find.
type sharedRequest struct {
	trail    *tracing.Trail
	sharedAt time.Time
}

// maxDrainDelay is how long the calls of outer interceptors stay on a colour that is being drained.
// Their request may be an endless stream.
const maxDrainDelay = 10 * time.Second

// beginRequest returns the trail for a handler. An outer interceptor may have decided it already.
func (p *process) beginRequest(ctx context.Context, method string) (context.Context, *tracing.Trail) {
	stream, hasStream := grpc.ServerTransportStreamFromContext(ctx).(transportStream)
	if r, ok := p.sharedRequests.Load(stream); ok {
		trail := r.(*sharedRequest).trail
		return tracing.NewContext(ctx, trail), trail
	}
	ctx, trail := p.readDecisions(ctx, method)
	if hasStream && trail.Root() { // the decisions of any other request can be read again
		if first := p.shareRequest(stream, trail).trail; first != trail {
			return tracing.NewContext(ctx, first), first
		}
	}
	return ctx, trail
}

// shareRequest stores the trail of a stream until the stream ends. The first trail stays.
func (p *process) shareRequest(stream transportStream, trail *tracing.Trail) *sharedRequest {
	r, isKnown := p.sharedRequests.LoadOrStore(stream, &sharedRequest{trail, time.Now()})
	if !isKnown {
		context.AfterFunc(stream.Context(), func() { p.sharedRequests.Delete(stream) })
	}
	return r.(*sharedRequest)
}

func isIncomingCall(ctx context.Context) bool {
	return grpc.ServerTransportStreamFromContext(ctx) != nil
}

// decisionsOfIncomingCall returns the text of the running request that ctx belongs to, or "".
func (p *process) decisionsOfIncomingCall(ctx context.Context) string {
	stream, ok := grpc.ServerTransportStreamFromContext(ctx).(transportStream)
	if !ok || stream.Context().Err() != nil || isBuiltinGRPCMethod(stream.Method()) {
		return ""
	}
	rules := p.client.Rules()
	if !rules.AnyActive() && metadata.ValueFromIncomingContext(ctx, tracing.Key) == nil {
		return ""
	}
	found, ok := p.sharedRequests.Load(stream)
	if !ok {
		_, trail := p.readDecisions(ctx, stream.Method())
		found = p.shareRequest(stream, trail)
	}
	r := found.(*sharedRequest)
	if time.Since(r.sharedAt) > maxDrainDelay && slices.ContainsFunc(r.trail.Decisions(), func(d sdk.Decision) bool {
		ch := rules.Channel(d.Channel)
		return ch != nil && ch.Closing(d.Color)
	}) {
		return ""
	}
	return r.trail.Text()
}
