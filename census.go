package bluegreen

import (
	"context"
	"runtime/debug"

	"google.golang.org/grpc"

	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcontext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// startCensus makes the process report the evidence from which control finds work outside releases. The
// measurement ends with the context of the app.
func (a *App) startCensus(intended []string) {
	build, _ := debug.ReadBuildInfo()
	if libraries, ok := inventory.FindLibraries(build); ok {
		a.client.AddPart(inventory.LibrariesSection, sdk.SectionFunc(func() any { return libraries }))
	}
	lostcontext.Of(a.client.Process()).Plain.RecognizeGRPC(func(ctx context.Context) bool { return grpc.ServerTransportStreamFromContext(ctx) != nil })
	id, recorder := a.client.Identity(), census.Of(a.client.Process())
	isMeasuring := id.Color != sdk.Neutral || id.Lane != ""
	recorder.Enable(isMeasuring, a.client.Recheck)
	for _, item := range intended {
		recorder.Add(census.Intended, item)
	}
	a.client.AddPart(census.Section, sdk.SectionFunc(recorder.Section))
	if !isMeasuring {
		return
	}
	a.measuring.Go(func() {
		recorder.Measure(a.ctx, func() bool { return a.client.Rules().ActiveChannel(id.Service) != nil })
	})
}
