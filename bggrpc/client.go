package bggrpc

import (
	"context"
	"slices"
	"strings"
	"sync"

	"go.opentelemetry.io/otel/baggage"
	"google.golang.org/grpc"
	"google.golang.org/grpc/balancer"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/resolver"

	"github.com/bluegreen-go/bluegreen/internal/registry/route"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// NewClient is like grpc.NewClient with [DialOptions]. It starts to connect at once, so that a release
// waits for this caller even before its first call. The caller closes the connection.
func NewClient(app App, target string, opts ...grpc.DialOption) (*grpc.ClientConn, error) {
	conn, err := grpc.NewClient(target, DialOptions(app, opts...)...)
	if err != nil {
		return nil, err
	}
	conn.Connect()
	return conn, nil
}

// DialOptions returns the options for a connection, followed by others. Its calls carry the decisions
// of their requests. With the target nacos:///RECORD or nacos:///RECORD?group=GROUP&namespace=ID, each call goes to
// a ready instance of the decided colour. A call to the DNS name of a Kubernetes Service of a channel goes
// to the Service of its colour. With other targets, calls go to all addresses in turn.
//
// A service config in others replaces the one of these options, so it must name the balancer:
//
//	{"loadBalancingConfig": [{"bluegreen": {}}], "methodConfig": […]}
//
// Otherwise calls ignore the colour, so a release of the called service waits and names this caller.
func DialOptions(app App, others ...grpc.DialOption) []grpc.DialOption {
	p := processOf(app)
	return slices.Concat([]grpc.DialOption{
		grpc.WithResolvers(resolverBuilder{p}),
		grpc.WithDefaultServiceConfig(`{"loadBalancingConfig": [{"` + balancerName + `": {}}]}`),
		grpc.WithChainUnaryInterceptor(p.callUnary),
		grpc.WithChainStreamInterceptor(p.callStream),
	}, others, []grpc.DialOption{ // the first resolver of a scheme wins
		grpc.WithResolvers(dnsBuilder{resolver.Get("dns"), p}, dnsBuilder{resolver.Get("passthrough"), p}),
	})
}

// DialOptionsAs returns [DialOptions] as options of a framework that wraps them one by one, such as
// go-zero with zrpc.WithDialOption.
func DialOptionsAs[T any](app App, wrap func(grpc.DialOption) T) (wrapped []T) {
	for _, o := range DialOptions(app) {
		wrapped = append(wrapped, wrap(o))
	}
	return wrapped
}

// call is one call with all its attempts, and the context through which the picker finds it.
type call struct {
	context.Context
	route            *route.Call
	encodedDecisions string // the decisions in the metadata
	hasBaggage       bool   // the decisions are also in the baggage
	isStream         bool
	onAttemptDone    func(balancer.DoneInfo)
}

type callKey struct{}

// Value implements context.Context.
func (c *call) Value(key any) any {
	if key == (callKey{}) {
		return c
	}
	return c.Context.Value(key)
}

func (p *process) callUnary(ctx context.Context, method string, req, reply any, cc *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
	c := p.beginCall(ctx, cc.Target(), method)
	if c == nil {
		return invoke(ctx, method, req, reply, cc, opts...)
	}
	defer c.route.End()
	err := invoke(c, method, req, reply, cc, opts...)
	if isServerError(err) {
		c.route.Fail()
	}
	return err
}

func (p *process) callStream(ctx context.Context, desc *grpc.StreamDesc, cc *grpc.ClientConn, method string, open grpc.Streamer, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	c := p.beginCall(ctx, cc.Target(), method)
	if c == nil {
		return open(ctx, desc, cc, method, opts...)
	}
	c.isStream = true
	c.route.SetTarget(method, false) // the picker knows more, if the target is in Nacos
	var once sync.Once
	end := func(err error) {
		once.Do(func() {
			if isServerError(err) {
				c.route.Fail()
			}
			c.route.End()
		})
	}
	stream, err := open(c, desc, cc, method, append([]grpc.CallOption{grpc.OnFinish(end)}, opts...)...)
	if err != nil {
		end(err) // a later interceptor may have failed before grpc-go saw the call
	}
	c.route.Hold()
	return stream, err
}

// beginCall starts a call of the request in ctx, or of a new request. It returns nil if there is
// nothing to decide.
func (p *process) beginCall(ctx context.Context, target, method string) *call {
	if isBuiltinGRPCMethod(method) {
		return nil
	}
	isRouted := strings.HasPrefix(target, scheme+":")
	if isRouted && p.client.Rules().Origin() == sdk.NotLoaded {
		p.client.Process().Readiness.EndWarmUp() // the call waits for the address of Nacos
	}
	p.tracer.Wait(ctx)
	ctx, trail := p.trailOf(ctx, method)
	if trail == nil {
		return nil
	}
	c := &call{route: p.callStarter.Start(ctx, p.tracer, trail), encodedDecisions: trail.Text()}
	c.onAttemptDone = c.countAttempt
	c.Context = p.withDecisions(ctx, c, method, isRouted)
	return c
}

// trailOf returns the trail of the request from the context. If there is none, it creates one from the
// metadata, which a handler may have passed on without its context, or else starts a new request.
func (p *process) trailOf(ctx context.Context, method string) (context.Context, *tracing.Trail) {
	if p.client.Rules().AnyActive() && tracing.FromContext(ctx) == nil {
		if md, _ := metadata.FromOutgoingContext(ctx); lastValue(md[tracing.Key]) != "" {
			return p.tracer.ReceiveDirect(ctx, lastValue(md[tracing.Key]))
		}
	}
	return p.tracer.StartCall(ctx, method, nil)
}

// withDecisions returns a context whose outgoing metadata carry the decisions. It replaces those that
// were copied from the incoming call. isRouted means that the SDK chooses the instance.
//
// A header that differs in each request costs grpc-go about 5 % of a call. So withDecisions adds
// baggage only if the receiver may lack this package, or if the call has baggage anyway.
func (p *process) withDecisions(ctx context.Context, c *call, method string, isRouted bool) context.Context {
	md, _ := metadata.FromOutgoingContext(ctx) // a copy
	c.hasBaggage = !isRouted || p.needsBaggage.Load() || md[baggageKey] != nil
	if baggage.FromContext(ctx).Len() > 0 { // OpenTelemetry replaces the header with the baggage of the context
		ctx, c.hasBaggage = tracing.ContextForPropagator(ctx, c.encodedDecisions), true
	}
	pairs := append(make([]string, 0, 8), tracing.Key, c.encodedDecisions)
	if c.hasBaggage {
		pairs = append(pairs, baggageKey, tracing.RenewBaggage(md[baggageKey], c.encodedDecisions))
	}
	if isRouted {
		pairs = append(pairs, tracing.TargetKey, method)
	}
	trail := c.route.Trail()
	if header := p.client.Rules().LaneHeader(); header != "" && trail.Lane() != "" {
		pairs = append(pairs, header, trail.Lane())
	}
	if md == nil {
		return metadata.AppendToOutgoingContext(ctx, pairs...)
	}
	delete(md, tracing.TargetKey)
	for i := 0; i < len(pairs); i += 2 {
		md.Set(pairs[i], pairs[i+1])
	}
	return metadata.NewOutgoingContext(ctx, md)
}

// countAttempt counts the result of an attempt for the gate health.
func (c *call) countAttempt(info balancer.DoneInfo) {
	if info.BytesSent { // otherwise the connection closed after the pick, and grpc-go picks again
		c.route.AttemptedWith(c.resultOfAttempt(info.Err), info.Err)
	}
}
