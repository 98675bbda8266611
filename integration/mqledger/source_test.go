package mqledger_test

import (
	"context"
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// freezableSource is a source that can freeze the history of consumer group migrations.
type freezableSource struct {
	sdk.Source

	mu            sync.Mutex
	frozenHistory *string // the frozen history; nil if it is not frozen
	watchers      []func(string)
}

func (g *freezableSource) freeze(ctx context.Context) error {
	doc, err := g.Source.Load(ctx, catalog.Migrations)
	g.mu.Lock()
	defer g.mu.Unlock()
	g.frozenHistory = &doc
	return err
}

func (g *freezableSource) unfreeze(ctx context.Context) error {
	g.mu.Lock()
	g.frozenHistory = nil
	g.mu.Unlock()
	doc, err := g.Source.Load(ctx, catalog.Migrations)
	g.notifyWatchers(doc)
	return err
}

func (g *freezableSource) isFrozen() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.frozenHistory != nil
}

func (g *freezableSource) notifyWatchers(doc string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.frozenHistory != nil {
		return
	}
	for _, w := range g.watchers {
		w(doc)
	}
}

// Load implements sdk.Source.
func (g *freezableSource) Load(ctx context.Context, dataID string) (string, error) {
	g.mu.Lock()
	still := g.frozenHistory
	g.mu.Unlock()
	if dataID == catalog.Migrations && still != nil {
		return *still, nil
	}
	return g.Source.Load(ctx, dataID)
}

// Watch implements sdk.Source. It never removes watchers of the history.
func (g *freezableSource) Watch(dataID string, changed func(string)) (stop func(), err error) {
	if dataID != catalog.Migrations {
		return g.Source.Watch(dataID, changed)
	}
	g.mu.Lock()
	g.watchers = append(g.watchers, changed)
	g.mu.Unlock()
	return g.Source.Watch(dataID, g.notifyWatchers)
}
