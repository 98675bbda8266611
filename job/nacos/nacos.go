package nacos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/nacos/attempt"
	"github.com/bluegreen-go/bluegreen/internal/nacos/nacosprobe"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// Group is the Nacos group of claims and members if the rules are in their default group. Otherwise
// it is the name of the rules' group, followed by _JOB.
const Group = sdk.Group + groupSuffix

const groupSuffix = "_JOB"

// maxConcurrentRequests is the maximum number of concurrent document requests of a process. If hundreds of shards
// start in the same second, more requests would time out at the server. A timeout closes the
// connection, and all other requests on it fail, too.
const maxConcurrentRequests = 16

// Coordinator is a [job.Coordinator] that uses Nacos. Its methods may be called concurrently. Call
// [Coordinator.Close] after the jobs have stopped.
type Coordinator struct {
	docs         *nacos.Nacos
	requestSlots chan struct{} // see maxConcurrentRequests
	namingClient *attempt.Lazy[*naming.Client]
	probe        *nacosprobe.Prober
	log          *slog.Logger
	group        string
	ip           string
	cacheDir     string // temporary directory of names

	ctx        context.Context // ends with Close
	stop       context.CancelFunc
	background sync.WaitGroup // background goroutines

	visibilityDelay time.Duration

	mu          sync.Mutex
	memberLists map[string]*memberList
}

var _ job.Coordinator = (*Coordinator)(nil)

// Open returns a coordinator. It does not wait for the server: the coordinator connects when it is
// first used. Use the same configuration as for the rules; see [Group].
func Open(cfg nacos.Config) (*Coordinator, error) {
	cfg.Group = jobGroupName(cfg.Group)
	param, err := cfg.ClientParam("")
	if err != nil {
		return nil, err
	}
	docs, err := nacos.Open(cfg)
	if err != nil {
		return nil, err
	}
	dir, _ := naming.MakeCacheDir(cfg.CacheDir, "bluegreen-job-") // the client also works without its files
	client, servers := *param.ClientConfig, param.ServerConfigs
	client.CacheDir = dir
	c := &Coordinator{
		docs: docs, requestSlots: make(chan struct{}, maxConcurrentRequests), log: cmp.Or(cfg.Logger, slog.Default()),
		group: cfg.Group, ip: naming.HostIP(), cacheDir: dir, visibilityDelay: visibilityDelay, memberLists: map[string]*memberList{},
		probe: nacosprobe.New(nacosprobe.Target{Servers: servers, TLS: client.TLSCfg, Username: client.Username, Password: client.Password}),
		namingClient: &attempt.Lazy[*naming.Client]{
			Open:  func() (*naming.Client, error) { return naming.Open(servers, client) },
			Close: (*naming.Client).Close, ClosedErr: nacos.ErrClosed,
		},
	}
	c.ctx, c.stop = context.WithCancel(context.Background())
	return c, nil
}

// jobGroupName returns the group for jobs that belongs to the group of the rules.
func jobGroupName(rules string) string {
	if rules == "" {
		return Group
	}
	return strings.TrimSuffix(rules, groupSuffix) + groupSuffix
}

// Load implements [sdk.Source].
func (c *Coordinator) Load(ctx context.Context, id string) (content string, err error) {
	err = c.withRequestSlot(ctx, func() (err error) {
		content, err = c.docs.Load(ctx, id)
		return err
	})
	return content, err
}

// Watch implements [sdk.Source]; see [nacos.Nacos.Watch].
func (c *Coordinator) Watch(id string, changed func(content string)) (stop func(), err error) {
	return c.docs.Watch(id, changed)
}

// Publish implements [job.Coordinator]. It creates a deleted document again, whatever the value of
// old. See [nacos.Nacos.Swap] and [nacos.Nacos.Publish].
func (c *Coordinator) Publish(ctx context.Context, id, content, old string) error {
	return c.withRequestSlot(ctx, func() error { return c.docs.Swap(ctx, id, content, old) })
}

// CheckWritable returns an error if Nacos cannot store claims; see [nacos.Nacos.CheckWritable].
func (c *Coordinator) CheckWritable(ctx context.Context) error { return c.docs.CheckWritable(ctx) }

func (c *Coordinator) withRequestSlot(ctx context.Context, f func() error) error {
	select {
	case c.requestSlots <- struct{}{}:
		defer func() { <-c.requestSlots }()
		return f()
	case <-ctx.Done():
		return textTooManyRequests.NewError(maxConcurrentRequests, context.Cause(ctx))
	}
}

// Close removes the process from all lists and closes the connections. It waits until this is done
// or ctx ends. Later calls have no effect.
func (c *Coordinator) Close(ctx context.Context) error {
	c.mu.Lock()
	c.stop()
	c.mu.Unlock()
	c.probe.Close()
	err := errors.Join(c.namingClient.Shutdown(ctx), c.docs.Close(ctx))
	_, late := attempt.Run(ctx, func() (struct{}, error) {
		c.background.Wait()
		return struct{}{}, nil
	})
	return errors.Join(err, late, naming.RemoveAll(c.cacheDir))
}

// runInBackground runs f in the background. Close waits for it. The caller holds c.mu.
func (c *Coordinator) runInBackground(f func()) {
	if c.ctx.Err() == nil {
		c.background.Go(f)
	}
}

// wrapError returns an error that contains the operation, the address and the cause.
func (c *Coordinator) wrapError(ctx context.Context, what string, err error) error {
	return fmt.Errorf("nacos: %s at %s: %w", what, c.docs.Location(), c.addDiagnosis(ctx, err))
}

// addDiagnosis adds the result of a connection test of the servers to an error.
func (c *Coordinator) addDiagnosis(ctx context.Context, err error) error {
	if errors.Is(err, nacos.ErrClosed) {
		return err
	}
	return c.probe.Explain(ctx, err)
}
