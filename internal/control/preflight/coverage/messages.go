package coverage

import "github.com/bluegreen-go/bluegreen/internal/message"

// Texts about the work that a release controls.
var (
	textHeading         = message.Declare("coverage.heading", "the release controls only the following work; check that nothing is missing")
	textService         = message.Declare("coverage.service", "%s: %s")
	textServes          = message.Declare("coverage.serves", "serves %s")
	textWeightedCallers = message.Declare("coverage.weighted-callers", "has supported callers without the SDK, which follow the weights in the registry")
	textGuarded         = message.Declare("coverage.guarded", "gets its calls as its guard sets them")
	textCalls           = message.Declare("coverage.calls", "calls %s")
	textSends           = message.Declare("coverage.sends", "sends to %s")
	textConsumes        = message.Declare("coverage.consumes", "consumes %s")
	textRuns            = message.Declare("coverage.runs", "runs the jobs %s")
	textIntends         = message.Declare("coverage.intends", "declares the exceptions %s")
	textNothing         = message.Declare("coverage.nothing", "none is reported")
	textAndMore         = message.Declare("coverage.and-more", "%s and %d more")
)

// Texts about the places where requests begin.
var (
	textOrigins        = message.Declare("coverage.origins", "requests begin in %s")
	textOrigin         = message.Declare("coverage.origin", "%s (%s)")
	textOriginServer   = message.Declare("coverage.origin.server", "server: %s")
	textOriginConsumer = message.Declare("coverage.origin.consumer", "consumer: %s")
	textOriginJob      = message.Declare("coverage.origin.job", "job: %s")
	textOriginCalls    = message.Declare("coverage.origin.calls", "no server with the SDK, so at its calls")
	textHTTPServer     = message.Declare("coverage.http-server", "an HTTP server")
	textGRPCServer     = message.Declare("coverage.grpc-server", "a gRPC server")
	textOnPort         = message.Declare("coverage.on-port", "%s on port %s")
)

// Texts about what the reports do not show.
var (
	textUnmeasured     = message.Declare("coverage.unmeasured", "not searched for other work (that needs bluegreen.Start, and 30 s)")
	textCut            = message.Declare("coverage.cut", "only partly searched for other work (its report has reached a limit)")
	textUnsearched     = message.Declare("coverage.unsearched", "not searched for other servers, consumers and timers (too many goroutines, or several services in one process)")
	doubtConsumer      = message.Declare("coverage.doubt.consumer", "seems to run a plain RocketMQ consumer, which is controlled only if a worker wraps it")
	doubtConsumerGroup = message.Declare("coverage.doubt.consumer-group", "has a plain consumer in group %s, which is controlled only if a worker wraps it")
	doubtTimers        = message.Declare("coverage.doubt.timers", "seems to run a cron scheduler, whose timers are controlled only if they use a job.Gate")
	doubtLibrary       = message.Declare("coverage.doubt.library", "links %s, whose work is controlled only if a worker or a job wraps it")
)

// Texts of gaps.
var (
	gapCallers       = message.Declare("coverage.gap.callers", "%s gets calls from a client without the SDK (%s from %s): they ignore the colour of their request, and every drain fails unless that client follows the weights in Nacos")
	gapProducers     = message.Declare("coverage.gap.producers", "%s consumes topic %s, to which no process sends with the SDK: these messages have no colour, so the old code may get those of the new code")
	gapConsumerGroup = message.Declare("coverage.gap.consumer-group", "%s consumes in group %s without the SDK: no release drains, ramps or judges that consumer, so a bug in it reaches both colours")
	gapConsumer      = message.Declare("coverage.gap.consumer", "%s seems to run a RocketMQ consumer without the SDK: if so, no release drains, ramps or judges it, so a bug in it reaches both colours")
	gapServer        = message.Declare("coverage.gap.server", "%s seems to run a server without the SDK (%s): if so, the process does not count its requests, so a drain may cut them off, and the verdict may miss their failures")
	gapEntry         = message.Declare("coverage.gap.entry", "%s runs %s without the SDK: each call of its handlers is decided by itself, so one request can use both versions")
	gapInterceptor   = message.Declare("coverage.gap.interceptor", "in %s, the gRPC interceptor %s runs before the SDK: the verdict misses the calls that it fails, unless their caller has the SDK")
	gapLibrary       = message.Declare("coverage.gap.library", "%s links %s and reports no worker: if it consumes or schedules work that way, the new code does so from its start, without a drain or a verdict")
	gapTimers        = message.Declare("coverage.gap.timers", "%s seems to run a cron scheduler without the SDK: if so, the new code runs its timers from its start, without a drain or a verdict")
	gapNoWork        = message.Declare("coverage.gap.no-work", "%s reports no server, consumer, worker or job: a release can neither drain nor judge its work")
	gapRoutes        = message.Declare("coverage.gap.routes", "%s serves HTTP and reports no routes: the verdict compares all its requests as one operation, so a rare route can fail unnoticed")
	gapCallee        = message.Declare("coverage.gap.callee", "%s calls %s, whose processes have colours but no channel: these calls reach both colours, and no release drains or judges those processes")
)

// Remedies for gaps.
var (
	remedyCallers     = message.Declare("coverage.remedy.callers", "create the client with bggrpc, bghttp or package rpc; a caller that follows the weights in Nacos is supported as it is")
	remedyProducers   = message.Declare("coverage.remedy.producers", "wrap the producer with rmq.Producer")
	remedyConsumer    = message.Declare("coverage.remedy.consumer", "create the consumer with rmq.NewPushConsumer; for a consumer of rocketmq-clients, use rmq5.NewPushConsumer")
	remedyServer      = message.Declare("coverage.remedy.server", "use bggrpc.ServerOptions for gRPC, and import package rpc for dubbo-go")
	remedyHTTPEntry   = message.Declare("coverage.remedy.http-entry", "replace ListenAndServe, gin's Run or echo's Start with %s&http.Server{Addr: addr, Handler: router})")
	remedyGRPCEntry   = message.Declare("coverage.remedy.grpc-entry", "create the server with grpc.NewServer(bggrpc.ServerOptions(app)...)")
	remedyInterceptor = message.Declare("coverage.remedy.interceptor", "add it with grpc.ChainUnaryInterceptor or grpc.ChainStreamInterceptor after bggrpc.ServerOptions; with Kratos, use bggrpc.OuterServerOptions")
	remedyLibrary     = message.Declare("coverage.remedy.library", "wrap that work with package worker, as docs/workers.md shows")
	remedyTimers      = message.Declare("coverage.remedy.timers", "add the timers with cron.Add, as docs/jobs.md shows")
	remedyNoWork      = message.Declare("coverage.remedy.no-work", "serve HTTP with bghttp.ListenAndServe, and wrap loops with package worker")
	remedyRoutes      = message.Declare("coverage.remedy.routes", "wrap a ServeMux with bluegreen.Routes, or call bluegreen.Route in other routers, as docs/opentelemetry.md shows")
	remedyCallee      = message.Declare("coverage.remedy.callee", "add the called service to a channel, or remove its BLUE_GREEN_COLOR")
	remedyDeclare     = message.Declare("coverage.remedy.declare", "if this is intended, add %s to the variable %s of %s")
)

// Texts of [FindLaneLeaks].
var (
	leakPlainCallers   = message.Declare("coverage.leak.callers", "%s has callers without the SDK (%s from %s): they reach the lane with any request if they ignore the weights in Nacos, or if %s runs only in lanes")
	leakOldCallers     = message.Declare("coverage.leak.old-callers", "%s runs only in lanes, so its callers with SDK 0.9.0 or earlier (%s) send all their requests to a lane")
	remedyPlainCallers = message.Declare("coverage.remedy.leak-callers", "link the SDK into these callers, or let them balance by weight")
	remedyOldCallers   = message.Declare("coverage.remedy.leak-old-callers", "start %s outside the lanes, or upgrade the SDK of these callers")
)
