package reconciler

import (
	"context"
	"fmt"
	"slices"

	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/internal/decision"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// announceCapacity tells an operator's release of configuration when it may drain a colour.
func (p *pass) announceCapacity(ctx context.Context) error {
	ch := p.state.Channel
	if ch == nil || p.state.Progress.IsRunning() {
		return nil
	}
	c := appconfig.Capacity{Controller: decision.ObjectName(p.object)}
	if ch.IsActive() && p.hasAllPods(sdk.Blue) && p.hasAllPods(sdk.Green) {
		c.ScaledFor = ch.Release.ID
	}
	return p.writeCapacity(ctx, c)
}

// hasAllPods reports whether a colour has all pods that can come up. The release may mend the others.
func (p *pass) hasAllPods(color sdk.Color) bool {
	return !slices.ContainsFunc(p.view.Shortages(color, nil, p.state.Scale()), func(s cluster.Shortage) bool {
		return !s.IsDegraded && !p.view.Services[s.Service].Colors.Of(color).IsDown()
	})
}

func (p *pass) writeCapacity(ctx context.Context, c appconfig.Capacity) error {
	err := p.session.Store.Edit(ctx, catalog.Capacity+p.object.Name, func(stored string) (string, error) {
		if stored == "" && c.Controller == "" {
			return "", nil
		}
		return sdk.Render(c)
	})
	if err != nil {
		return fmt.Errorf("cannot write the capacity of the colours to Nacos: %w", err)
	}
	return nil
}
