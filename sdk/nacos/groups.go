package nacos

import (
	"context"
	"errors"
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// configGroups has the connections that [Nacos.ConfigGroup] has opened.
type configGroups struct {
	mu       sync.Mutex
	opened   map[configGroupKey]*Nacos
	isClosed bool
}

type configGroupKey struct{ namespace, group, documentType string }

// ConfigGroup returns a group of the same server that has configuration of applications. Control uses
// it to release such documents, and publishes them with the type, such as json. [Nacos.Close] closes it.
func (n *Nacos) ConfigGroup(namespace, group, documentType string) (appconfig.Group, error) {
	g, key := &n.configGroups, configGroupKey{namespace, group, documentType}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.isClosed {
		return nil, ErrClosed
	}
	if opened := g.opened[key]; opened != nil {
		return configGroup{opened}, nil
	}
	cfg := n.cfg
	cfg.Namespace, cfg.Group = namespace, group
	child, err := Open(cfg)
	if err != nil {
		return nil, err
	}
	child.parent, child.documentType = n, documentType
	if g.opened == nil {
		g.opened = map[configGroupKey]*Nacos{}
	}
	g.opened[key] = child
	return configGroup{child}, nil
}

// configGroup tells missing rights from an outage. Rights for the rules do not include this group.
type configGroup struct{ *Nacos }

func (g configGroup) Load(ctx context.Context, dataID string) (string, error) {
	content, err := g.Nacos.Load(ctx, dataID)
	return content, g.explainDenial(err)
}

func (g configGroup) explainDenial(err error) error {
	if lacksRights(err) {
		return textGroupRights.NewError(sdk.ErrPermanent, g.cfg.Username, g.cfg.Group)
	}
	return err
}

// selfTestInParent tests the server in the group of the rules, so that the group of an application
// gets no test document.
func (n *Nacos) selfTestInParent(ctx context.Context) error {
	err := n.parent.SelfTest(ctx)
	if n.parent.embedded.isDetected.Load() {
		n.embedded.isDetected.Store(true)
	}
	return err
}

func (g *configGroups) close(ctx context.Context) (err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.isClosed = true
	for _, n := range g.opened {
		err = errors.Join(err, n.Close(ctx))
	}
	return err
}
