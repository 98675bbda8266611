package nacos

import (
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// sharedCoordinator is the result of the first call of [Shared].
type sharedCoordinator struct {
	coordinator *Coordinator
	err         error
}

// Shared returns the coordinator that all jobs and workers of a client share, so that they use the same connections.
// The first call opens it like [Open], and the shutdown of the client closes it. Shared may be called concurrently.
//
// cron.Add and cron.AddShards call Shared themselves. Call it only for a job of job.New.
func Shared(client *sdk.Client, cfg nacos.Config) (*Coordinator, error) {
	shared := client.Process().JobCoordinator.Get(func() *sharedCoordinator {
		c, err := Open(cfg)
		if err == nil {
			client.OnShutdown(sdk.StopClients, "jobs", c.Close)
		}
		return &sharedCoordinator{c, err}
	})
	return shared.coordinator, shared.err
}
