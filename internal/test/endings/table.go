package endings

import "slices"

// Ending is a way in which a call ends. The middleware of dubbo-go is a filter.
type Ending string

// The endings before the handler.
const (
	ServerRefuses          Ending = "the library refuses the request"
	UnknownMethod          Ending = "the method is unknown"
	MiddlewareRefuses      Ending = "middleware refuses"
	MiddlewareFails        Ending = "middleware fails"
	MiddlewarePanics       Ending = "middleware panics"
	MiddlewareDropsContext Ending = "middleware replaces the context"
)

// The endings in the handler.
const (
	HandlerAnswers         Ending = "handler answers"
	HandlerRejects         Ending = "handler returns the code not found"
	HandlerFails           Ending = "handler fails"
	HandlerThrows          Ending = "handler throws an exception"
	HandlerPanics          Ending = "handler panics"
	HandlerDereferencesNil Ending = "handler dereferences nil"
	HandlerAbortsBody      Ending = "handler aborts its body"
)

// The endings after the handler.
const (
	MiddlewareFailsAfter Ending = "middleware fails after the handler"
	MiddlewareHidesError Ending = "middleware hides an error"
	MiddlewareRecovers   Ending = "middleware recovers a panic"
	MiddlewareTimesOut   Ending = "middleware times out"
	HandlerAnswersBadly  Ending = "handler answers what cannot be sent"
	HandlerAnswersLate   Ending = "handler answers late"
)

// Kind is a column of the table: a protocol, and a kind of its calls.
type Kind string

// The kinds.
const (
	Triple             Kind = "triple"
	TripleHessian      Kind = "triple with hessian2"
	TripleServerStream Kind = "server stream of triple"
	TripleClientStream Kind = "client stream of triple"
	TripleBidiStream   Kind = "bidirectional stream of triple"
	Dubbo              Kind = "dubbo protocol"
	DubboGeneric       Kind = "generic call of the dubbo protocol"
	GRPC               Kind = "gRPC" // with grpc-go or go-zero
	GRPCStream         Kind = "stream of gRPC"
	Kratos             Kind = "Kratos" // or any other server with bggrpc.OuterServerOptions
	KratosStream       Kind = "stream of Kratos"
	HTTP               Kind = "HTTP"
)

// The results of a caller that have no code.
const (
	GetsReply   = "a reply"
	GetsNothing = "an empty reply"
	GetsError   = "an error"
)

const notCounted = ""

type kinds = []Kind

var (
	tripleStreams = kinds{TripleServerStream, TripleClientStream, TripleBidiStream}
	triple        = slices.Concat(kinds{Triple, TripleHessian}, tripleStreams)
	dubboGo       = slices.Concat(kinds{Dubbo, DubboGeneric}, triple)
	grpcGo        = kinds{GRPC, GRPCStream}
	kratos        = kinds{Kratos, KratosStream}
	allGRPC       = slices.Concat(grpcGo, kratos)
	http          = kinds{HTTP}
)

// table says what the caller gets for each ending, and what the provider counts. See [Case] for the fields.
var table = []struct {
	ending          Ending
	kinds           kinds
	caller, counted string
}{
	// Before the handler.
	{ServerRefuses, http, "417", notCounted},

	{UnknownMethod, kinds{TripleHessian}, GetsError, notCounted},
	{UnknownMethod, kinds{Dubbo}, GetsError, "failure: error"},
	{UnknownMethod, kinds{GRPC, Kratos}, "Unimplemented", notCounted},
	{UnknownMethod, http, "404", "rejection: 404"},

	{MiddlewareRefuses, kinds{Dubbo, TripleClientStream}, GetsNothing, "outer failure: refused"},
	{MiddlewareRefuses, kinds{Triple, TripleServerStream, TripleBidiStream}, GetsError, "outer failure: refused"},
	{MiddlewareRefuses, grpcGo, "Unauthenticated", "rejection: Unauthenticated"},
	{MiddlewareRefuses, kratos, "Unauthenticated", "outer rejection: Unauthenticated"},
	{MiddlewareRefuses, http, "401", "rejection: 401"},

	{MiddlewareFails, dubboGo, GetsError, "outer failure: internal"},
	{MiddlewareFails, grpcGo, "Internal", "failure"},
	{MiddlewareFails, kratos, "Internal", "outer failure"},

	{MiddlewarePanics, triple, GetsError, "failure: panic"},

	{MiddlewareDropsContext, slices.Concat(kinds{Dubbo}, triple), GetsReply, "answer: OK"},
	{MiddlewareDropsContext, kinds{DubboGeneric}, GetsReply, "outer answer: OK"}, // dubbo-go replaces its invocation too

	// In the handler.
	{HandlerRejects, dubboGo, GetsError, "failure: not_found"},
	{HandlerRejects, allGRPC, "NotFound", "rejection: NotFound"},

	{HandlerFails, dubboGo, GetsError, "failure: error"},
	{HandlerFails, allGRPC, "Unknown", "failure"},
	{HandlerFails, http, "500", "failure"},

	{HandlerThrows, dubboGo, GetsError, "failure: java.lang.IllegalStateException"},
	{HandlerPanics, slices.Concat(dubboGo, http), GetsError, "failure: panic"},
	{HandlerDereferencesNil, dubboGo, GetsError, "failure: panic"},
	{HandlerAbortsBody, http, GetsError, "failure: panic"},

	// After the handler.
	{MiddlewareFailsAfter, kinds{Triple, TripleHessian, Dubbo, TripleServerStream}, GetsError, "outer failure: internal"},
	{MiddlewareFailsAfter, grpcGo, "Internal", "failure"},
	{MiddlewareFailsAfter, kratos, "Internal", "outer failure"},

	{MiddlewareHidesError, grpcGo, "NotFound", "rejection: NotFound"},
	{MiddlewareHidesError, kratos, "NotFound", "outer rejection: NotFound"},

	{MiddlewareRecovers, dubboGo, GetsError, "failure: panic"},
	{MiddlewareRecovers, grpcGo, "Internal", "failure"},
	{MiddlewareRecovers, kratos, "Internal", "failure: panic"},

	{MiddlewareTimesOut, http, "503", "failure"},

	{HandlerAnswersBadly, kinds{Triple, HTTP}, GetsError, "cut failure: incomplete"},
	{HandlerAnswersBadly, kinds{GRPC, Kratos}, "Internal", "cut failure: incomplete"},

	{HandlerAnswers, dubboGo, GetsReply, "answer: OK"},
	{HandlerAnswers, allGRPC, "OK", "answer: OK"},
	{HandlerAnswers, http, "200", "answer: 200"},

	// These must be last: the dubbo protocol keeps the short timeout as the write deadline of its connection.
	{HandlerAnswersLate, kinds{Triple, Dubbo}, GetsError, "outer failure: deadline_exceeded"},
	{HandlerAnswersLate, kinds{GRPC, Kratos}, "DeadlineExceeded", "outer failure"},
	{HandlerAnswersLate, http, GetsError, "answer: 200"}, // HTTP sends no deadline, so the client counts as one that has left
}
