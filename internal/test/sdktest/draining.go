package sdktest

import (
	"context"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// NewDrainingClient returns a client that reports and follows the channel "shop" with the service order.
// At revision 2, green is being drained.
func NewDrainingClient(t testing.TB, id sdk.Identity) *sdk.Client {
	t.Helper()
	source, err := sdk.NewMemorySource(&sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "shop", Revision: 2, State: sdk.Active, Services: []string{"order"},
		Share: sdk.PerColor[int]{Blue: 1}, Stage: sdk.Both(sdk.Full).With(sdk.Green, sdk.Registered), WhenEmpty: sdk.UseOther,
	})
	if err != nil {
		t.Fatal(err)
	}
	client := NewClient(t, id, source, sdk.WithReporter(discardingReporter{}))
	if err := client.WaitLoaded(t.Context()); err != nil {
		t.Fatal(err)
	}
	return client
}

type discardingReporter struct{}

func (discardingReporter) Report(context.Context, sdk.Report) error { return nil }
func (discardingReporter) Close(context.Context) error              { return nil }
