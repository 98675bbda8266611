package nacos

import (
	"context"
	"errors"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/selfreport"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Start creates a client that follows the rules in Nacos and reports to control. It takes the
// identity from the environment (see [sdk.IdentityFromEnv]) and opens a connection as source and
// reporter. [sdk.Client.Shutdown] closes the connection in the phase [sdk.StopClients]. Start
// does not wait for the server. The given options are applied last, so they override those of
// Start.
//
// A service calls bluegreen.Start instead, which also attaches dubbo-go, serves the probes, and looks
// for work that bypasses the SDK. This function is for a tool or an adapter that needs only the rules.
func Start(application string, cfg Config, opts ...sdk.Option) (*sdk.Client, error) {
	id, err := sdk.IdentityFromEnv(application)
	if err != nil {
		return nil, err
	}
	n, err := Open(cfg)
	if err != nil {
		return nil, err
	}
	all := append([]sdk.Option{sdk.WithReporter(n.Reporter())}, opts...)
	client, err := sdk.NewClient(id, n, all...)
	if err != nil {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		return nil, errors.Join(err, n.Close(ctx))
	}
	client.OnShutdown(sdk.StopClients, "nacos", n.Close)
	for _, s := range selfreport.Sections() {
		client.AddPart(s.Name, sdk.SectionFunc(s.Value))
	}
	return client, nil
}
