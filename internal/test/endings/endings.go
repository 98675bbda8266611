// Package endings is the table test that a provider counts what its caller got, for each way in which a call or a
// stream can end. The caller has no SDK. Each adapter runs its columns of the table: rpc for dubbo-go, tracing for
// HTTP, bggrpc for grpc-go, and examples/frameworks for Kratos and go-zero.
package endings

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// Case is one call of the table.
type Case struct {
	Ending Ending
	Kind   Kind
	// Caller is what the caller gets: a code of gRPC, an HTTP status, [GetsReply], [GetsNothing] or [GetsError].
	Caller string
	// Counted is the result in the provider's report, as sdktest.CountResults names it. It is empty if the
	// library hides the call.
	Counted string
}

// Cases returns the calls of some kinds, in the order of the table.
func Cases(kinds ...Kind) (cases []Case) {
	for _, r := range table {
		for _, kind := range r.kinds {
			if slices.Contains(kinds, kind) {
				cases = append(cases, Case{r.ending, kind, r.caller, r.counted})
			}
		}
	}
	return cases
}

// Provider is a server in a release, and its caller.
type Provider struct {
	Kinds []Kind
	// Call makes the call of a case, and returns what the caller got.
	Call func(Case) string
	// Counts returns all results in the report of the server.
	Counts func() map[string]int64
}

// Run makes each call of the provider's kinds, and compares the caller's result and the report with the table.
func Run(t *testing.T, p Provider) {
	t.Helper()
	want := p.Counts()
	for _, c := range Cases(p.Kinds...) {
		name := fmt.Sprintf("%s, %s", c.Kind, c.Ending)
		if got := p.Call(c); got != c.Caller {
			t.Errorf("%s: the caller got %s, want %s", name, got, c.Caller)
		}
		if c.Counted != notCounted {
			want[c.Counted]++
		}
		eventually.NoError(t, name, func() error {
			if got := p.Counts(); !maps.Equal(got, want) {
				return fmt.Errorf("the provider counts %v, want %v", got, want)
			}
			return nil
		})
	}
}
