package nacos

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/internal/nacos/attempt"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// AgentPrefix and the name of a service form the name of the Nacos service that contains the
// reports of its processes.
const AgentPrefix = "agent."

// reportTimeout is the timeout of one report if the context has none or a longer one.
const reportTimeout = 15 * time.Second

// Reporter writes the agent report of the process as ephemeral instances of a Nacos service. It
// uses a separate connection, so the instances disappear when the process ends. The process does
// not need to open a port for its reports.
type Reporter struct {
	nacos  *Nacos
	client *attempt.Lazy[*naming.Client]
	ip     string

	// writeLock is held by the running write, even if its caller has stopped waiting. So an older
	// report never overwrites a newer one.
	writeLock attempt.Serializer
	service   string // registered Nacos service; guarded by writeLock
	shard     string
	port      uint64
	newest    *[]model.Instance // a slice would make Reporter incomparable

	rewrite *rewriteTimer
}

var _ sdk.Reporter = (*Reporter)(nil)

// Reporter returns the reporter of this process. There is only one. Closing the Nacos also closes
// the reporter.
func (n *Nacos) Reporter() *Reporter { return n.reporter }

// Report writes the report of this process with [Nacos.Reporter].
func (n *Nacos) Report(ctx context.Context, r sdk.Report) error { return n.reporter.Report(ctx, r) }

func newReporter(n *Nacos) *Reporter {
	r := &Reporter{nacos: n, client: n.newNaming("report", n.servers), ip: naming.HostIP(), writeLock: attempt.NewSerializer()}
	r.rewrite = &rewriteTimer{minDelay: minRewriteDelay, write: r.rewriteNewest}
	return r
}

// Report writes the report atomically. It returns when ctx ends. The write may still complete
// after that, but never overwrites a later report. After a reconnect, the newest report is
// sent again.
func (r *Reporter) Report(ctx context.Context, report sdk.Report) error {
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	client, err := r.client.Get(ctx)
	if err != nil {
		return fmt.Errorf("nacos: failed to send the agent report to %s: %w", r.nacos.cfg.displayAddress(), r.nacos.addDiagnosis(ctx, err))
	}
	err = r.writeLock.Run(ctx, func() error {
		texts, err := encodeParts(&report)
		if err != nil {
			return err
		}
		r.shard, r.service, r.port = shardOf(report.Identity.Boot), AgentPrefix+report.Identity.Service, naming.Port(report.Identity.Boot, maxParts)
		if r.newest == nil {
			client.OnReconnect(r.rewrite.schedule)
		}
		r.newest = new(r.instances(texts))
		return r.registerNewest(client)
	})
	if err != nil {
		return fmt.Errorf("nacos: failed to send the agent report to %s: %w", r.nacos.cfg.displayAddress(), r.nacos.addDiagnosis(ctx, err))
	}
	return nil
}

// registerNewest writes the newest report, unless it was withdrawn. The caller holds writeLock.
func (r *Reporter) registerNewest(client *naming.Client) error {
	if r.service == "" {
		return nil
	}
	client.AwaitRedo()
	_, err := client.BatchRegisterInstance(r.service, r.nacos.cfg.Group, *r.newest)
	return err
}

func (r *Reporter) rewriteNewest() error {
	client, ok := r.client.GetIfReady()
	if !ok || !naming.IsConnected(client.Proxy) {
		return nil // the next connection schedules another rewrite
	}
	ctx, cancel := context.WithTimeout(context.Background(), reportTimeout)
	defer cancel()
	return r.writeLock.Run(ctx, func() error { return r.registerNewest(client) })
}

// instances returns one instance for each part of a report. They are registered in one batch, which replaces
// the previous one. They have consecutive port numbers, on which nothing listens.
func (r *Reporter) instances(parts []map[string]string) []model.Instance {
	all := make([]model.Instance, len(parts))
	for i, metadata := range parts {
		all[i] = model.Instance{
			Ip: r.ip, Port: r.port + uint64(i), Weight: 1, Enable: true, Healthy: true, Ephemeral: true,
			ClusterName: r.shard, Metadata: metadata,
		}
	}
	return all
}

// Close withdraws the report and closes the connection. It returns when ctx ends. Nacos removes
// the report by itself after the connection is lost.
func (r *Reporter) Close(ctx context.Context) error {
	r.rewrite.stop()
	var err error
	if client, ok := r.client.GetIfReady(); ok {
		err = r.writeLock.Run(ctx, func() error {
			if r.service == "" {
				return nil
			}
			_, err := client.Proxy.DeregisterInstance(r.service, r.nacos.cfg.Group, model.Instance{Ip: r.ip, Port: r.port, ClusterName: r.shard, Ephemeral: true})
			r.service = ""
			if naming.IsNotConnected(err) || refusal.ClassOf(err) != refusal.None {
				return nil // Nacos removes the report with the connection
			}
			return err
		})
	}
	return errors.Join(err, r.client.Shutdown(ctx))
}
