package rpc

import (
	"context"
	"flag"
	"sync"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// ownership records which adapter has dubbo-go, whose extensions are global.
var ownership struct {
	sync.Mutex
	owner      *Installed // nil: no adapter has its parts in dubbo-go
	hasStopped bool       // the client of owner has stopped
}

// takeDubbo makes the adapter the owner of dubbo-go until its client stops. It returns [ErrInstalled] while another
// adapter runs.
//
// A stopped adapter stays in dubbo-go until the next one comes. Otherwise, a server that is still starting could
// register without the SDK. In tests, it leaves at once, so that the next test finds plain dubbo-go.
func (in *Installed) takeDubbo() error {
	ownership.Lock()
	defer ownership.Unlock()
	if ownership.owner != nil {
		if !ownership.hasStopped {
			return ErrInstalled
		}
		ownership.owner.uninstall()
	}
	ownership.owner, ownership.hasStopped = in, false
	in.onUninstall(saveExtensions())
	in.tracer.Client().OnShutdown(sdk.StopClients, "release dubbo-go", in.releaseDubbo)
	return nil
}

func (in *Installed) releaseDubbo(context.Context) error {
	ownership.Lock()
	defer ownership.Unlock()
	ownership.hasStopped = true
	if in.isInTest {
		in.uninstall()
		ownership.owner = nil
	}
	return nil
}

// areTestsRunning reports whether the process runs the tests of `go test`. testing.Testing would link package testing
// into each service.
func areTestsRunning() bool { return flag.Lookup("test.v") != nil && flag.Parsed() }
