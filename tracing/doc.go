// Package tracing is for adapters: it carries the decisions of a request from process to process.
// Services use a few of its names, such as [Detach] and the options of the HTTP middleware.
// Despite its name, this is context propagation, and no replacement for distributed tracing.
//
// A request is decided once, at its root, for every channel with a running release. The context
// of the request holds the decisions as a [Trail]. Between processes, they travel as one short
// text:
//
//	#4711~order:b:17~stock:g:3
//
// It contains the seed of the request and then, for each channel in name order, the colour (b or
// g) and the revision of the rules that decided. See [Parse] for the grammar.
//
// # Which functions to use
//
// A service gets its [Tracer] from the App that bluegreen.Start returns. The App and package bghttp
// wrap HTTP handlers in [Tracer.Middleware], and transports in [Tracer.Transport]; the packages rpc
// and bggrpc do the same for dubbo-go and grpc-go. Code that starts requests itself,
// such as a timer, calls [Tracer.Start]. Code that receives the text in another way calls
// [Tracer.Receive]. Both return a trail. The request counts as in flight between [Trail.Open] and
// [Trail.Close]. [Tracer.Go] starts work that outlives its request.
//
// # Carriers
//
// The text travels under [Key]: in a Dubbo attachment, an HTTP header, a message property or a
// job parameter. This copy is authoritative. The same text is also a member of the OpenTelemetry
// baggage, which passes through services that only support OpenTelemetry. Baggage alone is not
// safe: an application may replace it, and a receiver drops all of it beyond 64 members or 8192
// bytes.
//
// The edge drops text from outside: the HTTP middleware accepts it only from trusted requests;
// see [WithTrust].
//
// # Versions
//
// A text that cannot be parsed is treated as missing: it is counted, logged once, and never fails
// a request. If the first character of a text is neither "#" nor valid in a channel name, a later
// version has written it ([ErrVersion]). A later version must therefore use another first
// character for any text that this version must not read. It must continue to write texts that
// this version can read until no process of this version is left.
//
// # Cost
//
// While no channel is active, [Tracer.Start] and [Tracer.Receive] do not allocate for a request
// that carries no text. Reading decisions ([FromContext], [Trail.Decisions], [Trail.Text]) never
// allocates.
package tracing

// Files: tracer.go receives decisions, text.go is their format, and trail.go keeps them; stream.go is for long
// streams. handle.go runs the handlers of all adapters, outcome.go counts their results, and brake.go keeps requests
// from failing code. entry.go and hop_receiver.go are the two ends of a hop; visitor.go and assets.go are for
// browsers.
