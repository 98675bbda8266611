package plaincallers_test

import (
	"context"
	"sync"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// drainBlueUnderLoad opens blue and drains it as an operator does, while all callers make calls. One
// more caller ignores the weights, so blue gets calls until it is disabled.
func (f *processGroup) drainBlueUnderLoad(t *testing.T) {
	t.Helper()
	// The caller starts while only green is listed; startGoCallers has the reason.
	even := &caller{"dubbo-go 3.3.3", dubbotest.Interface, "p2c", nil}
	even.makeCalls = goCallFunc(dubbotest.Start(t, dubbotest.Config{
		App: "plain-caller", WithoutSDK: true, Registry: f.server.Addr(), Mode: even.discoveryMode, Balancer: even.balancer, Consume: []string{f.interfaceName},
	}))

	const channel = "release"
	s := store.New(rulestest.Open(t, f.server.Addr(), f.service), store.WithAuthor("ann"), store.WithTimeout(eventually.Limit))
	if _, err := s.Open(t.Context(), channel, sdk.Blue); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Share(t.Context(), channel, sdk.Both(1)); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, even.name()+" calls blue", func() bool { return f.countCallsByProvider(t, even, 10)[0] > 0 })
	callers := append([]*caller{even}, f.callers...)

	closing, closed := context.WithCancel(t.Context())
	var operator sync.WaitGroup
	defer operator.Wait()
	defer closed()
	operator.Go(func() {
		defer closed()
		if c, err := s.Close(closing, channel, sdk.Blue); err != nil || !c.Drained {
			t.Errorf("close: got %+v, %v, want a certificate", c, err)
		}
	})
	for closing.Err() == nil {
		for _, c := range callers {
			f.countCallsByProvider(t, c, 10)
		}
	}
	for _, c := range callers {
		if n := f.countCallsByProvider(t, c, 100)[0]; n > 0 {
			t.Errorf("%s: got %d calls on blue after the certificate, want none", c.name(), n)
		}
	}
}
