package bgconfig

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/internal/rules/kept"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// The backoff after a failed read.
const (
	firstRetryDelay = 200 * time.Millisecond
	maxRetryDelay   = 5 * time.Second
)

// process owns the documents of one client, their connections and their goroutines.
type process struct {
	client    *sdk.Client
	startOnce sync.Once
	lastGood  *kept.Documents
	pins      *pinTracker
	ctx       context.Context // ends when the process stops
	cancel    context.CancelFunc
	followers sync.WaitGroup

	mu          sync.Mutex
	documents   []*Document
	connections map[string]*nacos.Nacos // by group
}

func processOf(client *sdk.Client) *process {
	p := client.Process().Config.Get(func() *process { return &process{client: client, connections: map[string]*nacos.Nacos{}} })
	p.startOnce.Do(func() {
		p.ctx, p.cancel = context.WithCancel(context.Background())
		p.lastGood = client.Process().SavedDocuments
		p.pins = newPinTracker(p)
		p.followers.Go(func() { p.pins.run(p.ctx) })
		client.OnShutdown(sdk.StopClients, "configuration", p.stop)
	})
	return p
}

// checkAddress returns an error if the client waits for dubbo-go to find Nacos. A service reads its
// configuration before it starts dubbo-go, so it would wait for ever.
func (p *process) checkAddress() error {
	if source, ok := p.client.Source().(sdk.Opener); ok {
		select {
		case <-source.Opened():
		default:
			return errNoAddress
		}
	}
	return nil
}

// nacosConfig returns the settings for the Nacos of the rules.
func (p *process) nacosConfig(app App) (nacos.Config, error) {
	if _, usesNacos := p.client.Source().(sdk.Opener); !usesNacos || p.checkAddress() != nil {
		return nacos.Config{}, errNoAddress
	}
	known := make(chan nacos.Config, 1)
	app.OnNacos(func(cfg nacos.Config) error { known <- cfg; return nil })
	select {
	case cfg := <-known:
		return cfg, nil
	case <-time.After(firstReadTimeout): // an app that is stopping does not call back
		return nacos.Config{}, nacos.ErrClosed
	}
}

// connect returns the connection for the group of a document.
func (p *process) connect(cfg nacos.Config, name appconfig.Name) (*nacos.Nacos, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ctx.Err() != nil {
		return nil, nacos.ErrClosed
	}
	if n := p.connections[name.Group]; n != nil {
		return n, nil
	}
	cfg.Namespace, cfg.Group = name.Namespace, name.Group
	n, err := nacos.Open(cfg)
	if err == nil {
		p.connections[name.Group] = n
	}
	return n, err
}

// follow starts to follow a document.
func (p *process) follow(name appconfig.Name, source sdk.Source) *Document {
	d := newDocument(p, name, source)
	p.client.AddPart(appconfig.Section, sdk.SectionFunc(d.section))
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ctx.Err() == nil {
		p.documents = append(p.documents, d)
		p.followers.Go(func() { d.loader.follower.Run(d.ctx) })
	}
	return d
}

// pollDocuments makes all documents check the pins.
func (p *process) pollDocuments() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, d := range p.documents {
		d.loader.follower.Poll()
	}
}

// isNacosUnavailable reports whether the process has started without Nacos and has not reached it since.
func (p *process) isNacosUnavailable() bool { return p.client.Rules().Origin() != sdk.FromSource }

// save writes a text to the last-good file.
func (p *process) save(key, text string) {
	p.lastGood.Save(key, text)
	p.client.Recheck()
}

func (p *process) stop(ctx context.Context) (err error) {
	p.mu.Lock()
	p.cancel()
	connections := slices.Collect(maps.Values(p.connections))
	p.mu.Unlock()
	p.followers.Wait()
	for _, n := range connections {
		err = errors.Join(err, n.Close(ctx))
	}
	return err
}
