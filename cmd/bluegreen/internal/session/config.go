package session

import (
	"context"
	"errors"

	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
)

// ConfigFilesOption gives a runner the configuration files of a plan, and the namespace of the registry.
func (c *Client) ConfigFilesOption(contents map[string]string) release.Option {
	target, _ := c.Nacos.Target() // WithStore returns this error
	return release.WithConfigFiles(target.RegistryConfig().Namespace, contents)
}

// ConfigGroup implements [appconfig.Backend].
func (r *dryRunBackend) ConfigGroup(namespace, group, documentType string) (appconfig.Group, error) {
	backend, ok := r.Backend.(appconfig.Backend)
	if !ok {
		return nil, errors.ErrUnsupported
	}
	g, err := backend.ConfigGroup(namespace, group, documentType)
	return dryRunConfigGroup{g}, err
}

// dryRunConfigGroup discards all changes. A dry run does not print them, because they contain values.
type dryRunConfigGroup struct{ appconfig.Group }

func (dryRunConfigGroup) Publish(context.Context, string, string, string) error { return nil }
func (dryRunConfigGroup) Remove(context.Context, string, string) error          { return nil }
func (dryRunConfigGroup) Rehearse(context.Context, string, string) error        { return nil }

func (g dryRunConfigGroup) FindObstacle(ctx context.Context, dataID, content string) (obstacle, err error) {
	if inspector, ok := g.Group.(appconfig.Inspector); ok {
		return inspector.FindObstacle(ctx, dataID, content)
	}
	return nil, nil
}
