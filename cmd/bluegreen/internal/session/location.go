package session

import (
	"cmp"
	"context"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message/secret"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// WarnIfNoProcess prints where the command has looked, if no process at all reports there.
func (c *Client) WarnIfNoProcess(ctx context.Context, s *store.Store) {
	target, err := c.Nacos.Target()
	if err != nil || c.hasNamedLocation {
		return
	}
	if reports, err := s.With(store.WithRetryTimeout(0)).Agents(ctx); err != nil || len(reports) > 0 {
		return // the command reports its own errors
	}
	n := target.Nacos
	c.hasNamedLocation = true
	c.Out.Logf("warning: no process reports to the Nacos at %s in the namespace %q and the group %q; if your services run, use their address, "+
		"the ID of their namespace instead of its name, and their group\n", describeAddress(target), cmp.Or(n.Namespace, "public"), cmp.Or(n.Group, sdk.Group))
}

// describeAddress returns the address of Nacos without credentials.
func describeAddress(t connect.Target) string {
	return secret.Hide(cmp.Or(t.Nacos.Address, t.Nacos.Endpoint))
}

// probeTimeout is the time in which Nacos must answer a small read.
const probeTimeout = time.Second

// describeSlowCommand says whether a command without other output waits for Nacos.
func describeSlowCommand(ctx context.Context, backend store.Backend, address string) string {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	if _, err := backend.Load(ctx, catalog.Index); err != nil {
		return waitingForNacos + address
	}
	return "reading the rules and the reports of processes"
}

const waitingForNacos = "waiting for Nacos at "
