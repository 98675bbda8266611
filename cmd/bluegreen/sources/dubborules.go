package sources

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/registry/javarule"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

const dubboRulesCloseTimeout = 3 * time.Second

// UseDubboRules calls use with the routing rules of Java Dubbo in a namespace, for
// [store.WithDubboRules]. "" stands for the namespace of the registry.
func (r *Registry) UseDubboRules(namespace string, use func(store.DubboRules) error) error {
	cfg := r.Nacos
	cfg.Group, cfg.Namespace = javarule.Group, cmp.Or(namespace, cfg.Namespace)
	cfg.Logger = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	n, err := nacos.Open(cfg)
	if err != nil {
		return err
	}
	err = use(dubboRules{n, namespace})
	ctx, cancel := context.WithTimeout(context.Background(), dubboRulesCloseTimeout)
	defer cancel()
	return errors.Join(err, n.Close(ctx))
}

type dubboRules struct {
	*nacos.Nacos

	namespace string
}

// ConfigNamespace returns the namespace that the channel records, see [store.DubboRules].
func (r dubboRules) ConfigNamespace() string { return r.namespace }
