package bggrpc

import (
	"context"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"

	"google.golang.org/grpc/peer"

	"github.com/bluegreen-go/bluegreen/internal/report/census"
)

// senderOf returns the address of the caller, or "".
func senderOf(ctx context.Context) string {
	if from, ok := peer.FromContext(ctx); ok && from.Addr != nil {
		return from.Addr.String()
	}
	return ""
}

// chainChecks says which chains of a server have been searched for an outer interceptor.
type chainChecks struct{ unary, stream atomic.Bool }

// recordOuterInterceptor reports an interceptor that runs before the SDK, which cannot count what that one refuses.
// grpc-go does not tell its interceptors, so this reads the stack of the first call in a chain.
func (p *process) recordOuterInterceptor(isChecked *atomic.Bool) {
	if isChecked.Load() || isChecked.Swap(true) {
		return
	}
	stack := make([]uintptr, 16)
	functions := census.FunctionNames(stack[:runtime.Callers(0, stack)])
	isLink := func(name string) bool { // an interceptor calls such a function to reach the next one
		return strings.HasPrefix(name, "google.golang.org/grpc.") && strings.Contains(name, "getChain")
	}
	if i := slices.IndexFunc(functions, isLink); i >= 0 && i+1 < len(functions) {
		name := functions[i+1]
		p.census.Add(census.Interceptors, name[strings.LastIndexByte(name, '/')+1:])
	}
}
