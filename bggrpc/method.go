package bggrpc

import (
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// interfaceOf returns the name of the gRPC service in a method name such as /shop.Stock/Reserve.
func interfaceOf(method string) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(method, "/"), "/")
	return name
}

// isBuiltinGRPCMethod reports whether a method belongs to health checks or other services of gRPC
// itself. Such calls are no requests: a drain must not wait for the endless stream of a health check.
func isBuiltinGRPCMethod(method string) bool {
	rest, ok := strings.CutPrefix(method, "/grpc.")
	return ok && (strings.HasPrefix(rest, "health.") || strings.HasPrefix(rest, "reflection.") || strings.HasPrefix(rest, "channelz."))
}

// codeOf returns the code with which grpc-go answers a handler's error.
func codeOf(err error) codes.Code {
	s, ok := status.FromError(err)
	if !ok {
		s = status.FromContextError(err)
	}
	return s.Code()
}

// isServerError reports whether an error is a fault of the server, by the same codes as OpenTelemetry.
// Other errors, such as NotFound, are correct responses to the request.
func isServerError(err error) bool {
	switch codeOf(err) {
	case codes.Unknown, codes.DeadlineExceeded, codes.Unimplemented, codes.Internal, codes.Unavailable, codes.DataLoss:
		return true
	}
	return false
}
