package mqledger_test

import (
	"context"
	"sync"

	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// gated is a source that can freeze the history of consumer group migrations.
type gated struct {
	sdk.Source

	mu       sync.Mutex
	still    *string // the frozen history; nil if the gate is open
	watchers []func(string)
}

func (g *gated) shut(ctx context.Context) error {
	doc, err := g.Source.Load(ctx, mq.DataID)
	g.mu.Lock()
	defer g.mu.Unlock()
	g.still = &doc
	return err
}

func (g *gated) open(ctx context.Context) error {
	g.mu.Lock()
	g.still = nil
	g.mu.Unlock()
	doc, err := g.Source.Load(ctx, mq.DataID)
	g.push(doc)
	return err
}

func (g *gated) isShut() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.still != nil
}

func (g *gated) push(doc string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.still != nil {
		return
	}
	for _, w := range g.watchers {
		w(doc)
	}
}

// Load implements sdk.Source.
func (g *gated) Load(ctx context.Context, dataID string) (string, error) {
	g.mu.Lock()
	still := g.still
	g.mu.Unlock()
	if dataID == mq.DataID && still != nil {
		return *still, nil
	}
	return g.Source.Load(ctx, dataID)
}

// Watch implements sdk.Source. It never removes watchers of the history.
func (g *gated) Watch(dataID string, changed func(string)) (stop func(), err error) {
	if dataID != mq.DataID {
		return g.Source.Watch(dataID, changed)
	}
	g.mu.Lock()
	g.watchers = append(g.watchers, changed)
	g.mu.Unlock()
	return g.Source.Watch(dataID, g.push)
}
