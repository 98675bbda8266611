// Package nacosclient gives tests a client on Nacos without the adapters and probes of bluegreen.Start.
package nacosclient

import (
	"context"
	"errors"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/selfreport"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// Start creates a client that follows the rules in Nacos and sends reports. It takes the identity from the
// environment, and does not wait for the server. [sdk.Client.Shutdown] closes the connection.
func Start(application string, cfg nacos.Config, opts ...sdk.Option) (*sdk.Client, error) {
	id, err := sdk.IdentityFromEnv(application)
	if err != nil {
		return nil, err
	}
	n, err := nacos.Open(cfg)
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
