package nacos

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/nacos/attempt"
	"github.com/bluegreen-go/bluegreen/internal/nacos/configclient"
	"github.com/bluegreen-go/bluegreen/internal/nacos/nacosprobe"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ErrClosed is returned by all methods after [Nacos.Close].
var ErrClosed error = permanentError{errors.New("nacos: closed")}

// permanentError is an error that a retry cannot fix.
type permanentError struct{ error }

// Unwrap returns the error with the text.
func (p permanentError) Unwrap() error { return p.error }

// Is makes the error match [sdk.ErrPermanent].
func (permanentError) Is(target error) bool { return target == sdk.ErrPermanent }

// Nacos is a connection to a Nacos server or cluster. Its methods may be called concurrently. It
// implements [sdk.Source]. Control also publishes rules and reads reports with it.
type Nacos struct {
	cfg              Config
	dir              string // files of nacos-sdk-go; used only by this value
	configClient     *attempt.Lazy[*configclient.Client]
	servers          []constant.ServerConfig
	reportReader     *attempt.Lazy[*naming.Client]
	readLimits       readLimits
	reportLists      reportLists
	members          clusterMembers
	reporter         *Reporter
	listener         *configclient.Listener
	selfTestResult   selfTestState
	replacedVersions replacedVersions
	embedded         embeddedCluster
	probe            *nacosprobe.Prober
	configGroups     configGroups
	parent           *Nacos   // not nil in a result of ConfigGroup
	documentType     string   // of published documents
	metadata         sync.Map // data ID → configclient.Metadata that a publish keeps

	hasLoaded  atomic.Bool // a read has succeeded
	hasReadLag atomic.Bool // a read after a publish has returned the previous document
}

var _ sdk.Source = (*Nacos)(nil)

// Open returns a connection. It does not wait for the server: the connection is made on first
// use. Call [Nacos.Close] to end it.
func Open(cfg Config) (*Nacos, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	probe, err := newProber(cfg)
	if err != nil {
		return nil, err
	}
	if err := installLogger(cfg); err != nil {
		return nil, err
	}
	dir, err := makeCacheDir(cfg.CacheDir)
	if err != nil {
		return nil, &ConfigError{Field: "CacheDir", Env: EnvCacheDir, Err: err}
	}
	servers, err := cfg.parseServers()
	if err != nil {
		return nil, err
	}
	n := &Nacos{cfg: cfg, dir: dir, selfTestResult: newSelfTestState(), probe: probe, servers: servers, documentType: "yaml"}
	n.members = n.newMembers(servers)
	n.listener = configclient.NewListener(n.warnOfRefusedPushes)
	n.configClient = &attempt.Lazy[*configclient.Client]{
		Open: func() (*configclient.Client, error) {
			return configclient.Open(servers, cfg.clientConfig(""), cfg.Group, n.listener)
		},
		Close: (*configclient.Client).Close, ClosedErr: ErrClosed,
	}
	n.reportReader = n.newNaming("agents", servers)
	n.embedded = embeddedCluster{put: n.put, loadCached: n.loadCached, loadStored: n.loadStored, log: n.cfg.Logger}
	n.reporter = newReporter(n)
	return n, nil
}

// makeCacheDir creates a directory for the files of nacos-sdk-go below parent. It fails only for a parent that the
// variable names.
func makeCacheDir(parent string) (string, error) {
	isRequired := parent != "" && parent == value.Getenv(EnvCacheDir)
	if isRequired {
		if err := os.MkdirAll(parent, 0o750); err != nil {
			return "", err
		}
	}
	dir, err := naming.MakeCacheDir(parent, "bluegreen-nacos-")
	if !isRequired {
		return dir, nil
	}
	return dir, err
}

// withClient calls f with the config client, and again after temporary refusals. It waits no longer than ctx allows.
func withClient[T any](ctx context.Context, n *Nacos, f func(*configclient.Client) (T, error)) (result T, err error) {
	client, err := n.configClient.Get(ctx)
	if err != nil {
		return result, err
	}
	return refusal.Retry(ctx, func() (T, error) {
		return attempt.Run(ctx, func() (T, error) { return f(client) })
	})
}

// busyDelay is the pause before a read is repeated.
const busyDelay = 200 * time.Millisecond

// firstLoadTimeouts is how long the first read waits for a busy server, as a multiple of [Config.Timeout]. Callers
// take a failed first read for a wrong address, and repeat only later ones.
const firstLoadTimeouts = 3

// Load returns the current content of a document; "" if it does not exist. After a burst of 100 reads, one
// connection reads a document at most five times a second. Further calls wait.
func (n *Nacos) Load(ctx context.Context, dataID string) (string, error) {
	return n.embedded.load(ctx, dataID)
}

// loadCached reads a document from the cache of the server.
func (n *Nacos) loadCached(ctx context.Context, dataID string) (string, error) {
	for began := time.Now(); ; {
		n.readLimits.wait(ctx, dataID)
		content, err := withClient(ctx, n, func(c *configclient.Client) (string, error) { return c.Load(dataID) })
		if err == nil {
			n.hasLoaded.Store(true)
			return content, nil
		}
		isBusy := !n.hasLoaded.Load() && naming.IsReconnecting(err) && time.Since(began) < firstLoadTimeouts*n.cfg.Timeout
		if !isBusy || !pause.For(ctx, busyDelay) {
			return "", n.loadError(ctx, dataID, err)
		}
	}
}

func (n *Nacos) loadError(ctx context.Context, dataID string, err error) error {
	return textLoadFailed.NewError(dataID, n.cfg.displayAddress(), n.addDiagnosis(ctx, err))
}

// Close withdraws the report, stops all watches and closes the connections. It waits no longer
// than ctx allows, because nacos-sdk-go can hang if the server is unreachable; it then returns an
// error. If nacos-sdk-go reconnects at that moment, the new connection can stay open until the
// process ends. Further calls do nothing.
func (n *Nacos) Close(ctx context.Context) error {
	n.probe.Close()
	err := errors.Join(n.reporter.Close(ctx), n.configClient.Shutdown(ctx), n.reportReader.Shutdown(ctx), n.members.close(ctx), n.configGroups.close(ctx))
	n.reportLists.forget()
	if err != nil {
		err = fmt.Errorf("nacos: failed to close the connection: %w", err)
	}
	if _, missing := os.Stat(n.dir); missing != nil {
		return err
	}
	return errors.Join(err, naming.RemoveAll(n.dir))
}
