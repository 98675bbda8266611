package tracing

import (
	"context"
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/lostcontext"
	"github.com/bluegreen-go/bluegreen/internal/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// StartCall works like [Tracer.Start] for an outgoing call to target, which is a method or a
// service. If the process serves requests and ctx belongs to none, the log and the report name the target.
func (t *Tracer) StartCall(ctx context.Context, target string, attributes sdk.Attributes) (context.Context, *Trail) {
	if trail := FromContext(ctx); trail != nil {
		return ctx, trail
	}
	t.lostContexts.Check(ctx, target)
	return t.startRoot(ctx, attributes)
}

// lostContextDetector returns the detector of a process, and creates it at the first call.
func lostContextDetector(client *sdk.Client, recorder *outcome.Recorder) *lostcontext.Detector {
	return client.Shared(lostcontext.SharedKey{}, func() any {
		d := &lostcontext.Detector{Received: &recorder.ReceivedRequests}
		var addPart sync.Once
		d.OnFound = func(target string) {
			client.Logger().Warn("bluegreen: this process makes calls without the context of a request, so one request can use both colours; "+
				"pass the request's context, or begin background work with Tracer.Start", "target", target)
			addPart.Do(func() { client.AddPart(lostcontext.Section, sdk.SectionFunc(func() any { return d.Targets() })) })
			client.Recheck()
		}
		return d
	}).(*lostcontext.Detector)
}
