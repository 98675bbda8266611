package naming

import (
	"fmt"
	"testing"

	"google.golang.org/grpc/resolver"
)

// Each program that connects to Nacos links this package, but none imports nacosdns itself.
func TestLinkingWrapsTheResolverDNS(t *testing.T) {
	if got, want := fmt.Sprintf("%T", resolver.Get("dns")), "*nacosdns.builder"; got != want {
		t.Errorf("got the resolver %s, want %s", got, want)
	}
}
