package rpc_test

import (
	"fmt"
	"strings"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/protocol/base"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/rpc"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// errorsOfCalls has the texts with which the SDK, dubbo-go and the network fail a call. A provider that returns the
// error of its own call sends them to its caller.
var errorsOfCalls = []string{
	(&rpc.EmptyColorError{Service: "stock", Channel: "checkout", Color: sdk.Blue, Revision: 1}).Error(),
	"rpc: the only instance was removed before the call: " + base.ErrDestroyedInvoker.Error(),
	base.ErrDestroyedInvoker.Error(),
	base.ErrClientClosed.Error(),
	base.ErrNoReply.Error(),
	"Failed to invoke the method Who of the service x.stock .No provider is available because can't connect server.",
	"Failed to invoke the method Who. No provider available for the service x.stock from registry",
	"no provider available in []",
	"Rpc cluster invoker for x.stock is now destroyed! can not invoke any more.",
	"provider is closing",
	"invoke function error, unknow exception: 42",
	"runtime error: invalid memory address or nil pointer dereference",
	"session not exist",
	"maybe the client read timeout or fail to decode tcp stream in Writer.Write",
	"unavailable: dial tcp 127.0.0.1:1: connect: connection refused",
	"unavailable: unexpected EOF",
	"deadline_exceeded: context deadline exceeded",
	"client not connected, current status:UNHEALTHY",
}

func TestErrorOfAProviderNeverRepeatsACall(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	for _, state := range []sdk.State{sdk.Idle, sdk.Active} {
		t.Run(fmt.Sprint(state), func(t *testing.T) {
			channel := activeChannel("checkout", 1, 1, 0, "order")
			channel.State = state
			provider, caller := newTestRegistry(t, channel).startWithFilters(func(_, _ *dubbotest.Config) {})
			calls := 0
			for _, iface := range []string{protobufIface, hessianIface, dubboIface, dubboIface + dubbotest.Generic} {
				for _, text := range errorsOfCalls {
					calls++
					got := fmt.Sprint(caller.Call(iface, "@error("+text+")", 1, 1).Errors)
					if want := fmt.Sprintf("%s [execution %d]", text, calls); !strings.Contains(got, want) {
						t.Fatalf("%s: got %s, want %q", iface, got, want)
					}
				}
			}
			if state == sdk.Active {
				if got := fmt.Sprint(sdktest.CountResults(totalsOf(t, provider))); strings.Contains(got, outcome.Panic) {
					t.Errorf("got the results %s, want no panic", got)
				}
			}
		})
	}
}
