package nacos

import (
	"context"
	"errors"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/internal/nacos/attempt"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
)

// abilityCheckTimeout limits the check of each ability.
const abilityCheckTimeout = 3 * time.Second

// CheckAbilities returns an error if the server lacks compare-and-set or batch registration, which releases
// need. The error says which version of Nacos has the ability. CheckAbilities runs [Nacos.SelfTest], and
// registers a disabled instance for a moment. It takes at most 6 s, and returns nil if it cannot tell.
func (n *Nacos) CheckAbilities(ctx context.Context) error {
	return errors.Join(n.checkCompareAndSet(ctx), n.checkBatchRegistration(ctx))
}

func (n *Nacos) checkCompareAndSet(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, abilityCheckTimeout)
	defer cancel()
	if errors.Is(n.SelfTest(ctx), ErrNoCAS) {
		return ErrNoCAS
	}
	return nil
}

// checkBatchRegistration needs no right to register, because Nacos checks the type of a request first.
func (n *Nacos) checkBatchRegistration(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, abilityCheckTimeout)
	defer cancel()
	client, err := n.reportReader.Get(ctx)
	if err == nil {
		_, err = attempt.Run(ctx, func() (bool, error) {
			disabled := model.Instance{Ip: n.reporter.ip, Port: 1, Weight: 1, Healthy: true, Ephemeral: true}
			defer func() { _, _ = client.DeregisterInstance(catalog.SelfTest, n.cfg.Group, disabled) }() // it also ends with the connection
			return client.BatchRegisterInstance(catalog.SelfTest, n.cfg.Group, []model.Instance{disabled})
		})
	}
	if refusal.CauseOf(err) == refusal.Unsupported {
		return err
	}
	return nil
}

// CheckAdminAPI returns an error if Nacos forbids this client to read its admin API. Backups, the check for beta releases
// of a configuration, and the repair of a cluster with embedded storage need that API; releases work without it. The check
// changes nothing. It takes at most 3 s, and returns nil if it cannot tell.
func (n *Nacos) CheckAdminAPI(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, abilityCheckTimeout)
	defer cancel()
	if _, err := n.loadWithMetadata(ctx, catalog.SelfTest); isDenied(err) {
		return textAdminForbidden.NewError(err)
	}
	return nil
}

func isDenied(err error) bool {
	return refusal.CauseOf(err) == refusal.Unauthenticated || lacksRights(err)
}

// explainAdminAPI adds the remedy to the error of a request to the admin API.
func (n *Nacos) explainAdminAPI(err error) error {
	switch {
	case !isDenied(err):
		return err
	case n.cfg.Username == "":
		return textAdminLogin.NewError(err, EnvUsername, EnvPassword)
	}
	return textAdminRight.NewError(err, n.cfg.Username, EnvUsername)
}
