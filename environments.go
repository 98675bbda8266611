package bluegreen

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/environments"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// The delays before a process reads the reports of its service. After the first time, it waits longer for each process,
// so that a large service causes no more reads than a small one.
const (
	firstPeerCheckDelay  = 10 * time.Second
	minPeerCheckInterval = 10 * time.Minute
	peerCheckPerProcess  = time.Minute
)

// watchEnvironments logs an error when the service shares its rules with another environment. It ends with the context
// of the app.
func (a *App) watchEnvironments() {
	if a.client.Source() != sdk.Source(a.nacosConn) {
		return
	}
	a.measuring.Go(func() {
		if a.nacosConn.awaitOpen(a.ctx) != nil {
			return
		}
		var logged []string
		for delay := firstPeerCheckDelay; pause.For(a.ctx, delay); {
			peers := a.readPeers(a.ctx)
			delay = max(minPeerCheckInterval, time.Duration(len(peers))*peerCheckPerProcess)
			if split := environments.Find(peers); split != nil && !slices.Equal(split.Groups(), logged) {
				logged = split.Groups()
				a.client.Logger().Error("bluegreen: processes of this service register in separate groups, but share their rules and jobs; give each environment its own "+
					nacos.EnvGroup+", or set "+split.Declaration()+" if they are one environment", "groups", split.String())
			}
		}
	})
}

// readPeers returns the processes of this service, as far as they can be read. It reads nothing in a process without
// instances, or during a release: the reports are large then, and the runner compares them itself.
func (a *App) readPeers(ctx context.Context) (peers []environments.Process) {
	service := a.client.Identity().Service
	if a.client.Rules().ActiveChannel(service) != nil || !slices.Contains(a.client.State().Caps, inventory.RecordsSection) {
		return nil
	}
	reports, _ := a.nacosConn.nacos.Peers(ctx, service) // the reporter logs an outage
	for i := range reports {
		records, _ := sdk.ReadSections[inventory.Records](&reports[i], inventory.RecordsSection) // unreadable counts as absent
		shared, _ := sdk.ReadSections[[]string](&reports[i], environments.Section)
		peers = append(peers, environments.Process{Records: records, Shared: slices.Concat(shared...)})
	}
	return peers
}
