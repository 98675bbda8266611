// Package nacosdns keeps the gRPC connections of nacos-sdk-go from waiting for a TXT record. A program only needs to
// link it.
//
// nacos-sdk-go 2.3.6 dials a name with the resolver "dns" of grpc-go, and accepts no dial options. That resolver asks
// for a service config in a TXT record, and returns no address before the answer. If the name server cannot reach the
// outside, each attempt to connect times out first. So this package wraps the resolver. The wrapper covers every client
// of the library in the process, such as those of dubbo-go, and leaves all other connections as they are.
package nacosdns

import (
	"fmt"
	"runtime"
	"strings"
	"sync"

	"google.golang.org/grpc/resolver"
	_ "google.golang.org/grpc/resolver/dns" // registers the resolver before this package wraps it
)

// grpc-go allows resolver.Register only during initialization, because its table has no lock.
func init() { resolver.Register(&builder{Builder: resolver.Get("dns")}) }

// builder builds the resolvers of the builder that it wraps, without service configs for Nacos.
type builder struct {
	resolver.Builder

	nacosAuthorities sync.Map // its keys are the host:port that nacos-sdk-go has dialled
}

// OverrideAuthority returns the authority that the connection would have without the wrapper, and records it if
// nacos-sdk-go creates the connection. It is the only method that grpc.NewClient calls in the goroutine of its caller.
func (b *builder) OverrideAuthority(target resolver.Target) string {
	authority := defaultAuthority(target.Endpoint())
	if wrapped, ok := b.Builder.(resolver.AuthorityOverrider); ok {
		authority = wrapped.OverrideAuthority(target)
	}
	if strings.HasPrefix(callerOfGRPC(), "github.com/nacos-group/nacos-sdk-go/") {
		b.nacosAuthorities.Store(authority, true)
	}
	return authority
}

// Build implements resolver.Builder. It checks the authority, because the target is another one behind an HTTP proxy.
func (b *builder) Build(target resolver.Target, cc resolver.ClientConn, opts resolver.BuildOptions) (resolver.Resolver, error) {
	if _, isNacos := b.nacosAuthorities.Load(opts.Authority); isNacos {
		opts.DisableServiceConfig = true
	}
	return b.Builder.Build(target, cc, opts)
}

// callerOfGRPC returns the full name of the function that has called grpc-go. Earlier callers do not count: a listener
// of the program runs in a goroutine of nacos-sdk-go, and may create a connection of its own.
func callerOfGRPC() string {
	var callers [16]uintptr
	const skipped = 3 // runtime.Callers, this function and OverrideAuthority
	frames := runtime.CallersFrames(callers[:runtime.Callers(skipped, callers[:])])
	for {
		if frame, hasMore := frames.Next(); !hasMore || !strings.HasPrefix(frame.Function, "google.golang.org/grpc.") {
			return frame.Function
		}
	}
}

// defaultAuthority returns what grpc-go uses for a builder without OverrideAuthority: the endpoint, encoded as in
// section 3.2 of RFC 3986.
func defaultAuthority(endpoint string) string {
	var authority strings.Builder
	if strings.HasPrefix(endpoint, ":") {
		authority.WriteString("localhost")
	}
	for _, c := range []byte(endpoint) {
		if 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || strings.IndexByte("-_.~!$&'()*+,;=:[]@", c) >= 0 {
			authority.WriteByte(c)
		} else {
			fmt.Fprintf(&authority, "%%%02X", c)
		}
	}
	return authority.String()
}
