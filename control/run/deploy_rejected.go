package run

import (
	"context"
	"errors"
	"slices"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// callDeployer makes the calls of one deployment. On a colour with rejected code, it needs nothing from
// that code: it restarts broken services without batches.
func (r *Record) callDeployer(ctx context.Context, s *store.Store, deployer Deployer, color sdk.Color, calls []Deployment) error {
	isRejected := r.Code.Of(color).IsRejected
	if err := r.renewCertificate(ctx, s, color); err != nil {
		return err
	}
	for _, d := range calls {
		if isRejected && r.plan.Deploy.Batches != nil {
			st, err := s.Status(ctx, r.Channel)
			if err != nil {
				return err
			}
			if broken := brokenServices(st, d); len(broken) > 0 {
				whole := d
				whole.Services = append(broken, d.Add...)
				if err := deployer.Deploy(ctx, whole); err != nil {
					return err
				}
				if d.Services, d.Add, d.Remove = excludeStrings(d.Services, whole.Services), nil, nil; len(d.Services) == 0 {
					continue
				}
			}
		}
		if err := deployInBatches(ctx, s, deployer, d, r.plan.Deploy); err != nil {
			return err
		}
	}
	return nil
}

// renewCertificate replaces a revoked certificate, so that the deployment interrupts no work.
func (r *Record) renewCertificate(ctx context.Context, s *store.Store, color sdk.Color) error {
	_, err := s.Certificate(ctx, r.Channel, color)
	switch {
	case !errors.Is(err, store.ErrRevoked):
		return nil // the wait for the new code reads it again
	case r.Code.Of(color).IsRejected:
		_, err = s.Abort(ctx, r.Channel, color, false)
	case !r.plan.Deploy.Manual: // an operator has deployed before this step
		_, err = s.Certify(ctx, r.Channel, color)
	}
	return err
}

// brokenServices returns the services of a deployment that batches cannot restart. A batch names
// running processes, and waits until they are idle.
func brokenServices(st *store.Status, d Deployment) []string {
	i := slices.IndexFunc(st.Certificates, func(c *store.Certificate) bool { return c.Color == d.Color })
	if i < 0 || st.Unreadable != "" {
		return nil
	}
	cert, count := st.Certificates[i], map[string]int{}
	isBroken, isCertified := map[string]bool{}, map[string]bool{}
	for _, e := range cert.Roster {
		isCertified[e.Boot] = !e.Abandoned
	}
	for _, b := range cert.Abandoned {
		isBroken[b.Service] = isBroken[b.Service] || b.Color == d.Color && b.Kind == store.Missing
	}
	for _, p := range st.Processes {
		if p.Color == d.Color && p.Role.RunsCode() {
			count[p.Service]++
			isRestored := p.Converged && p.Version != "" && p.Version == d.Versions[p.Service] // by an earlier batch
			isBroken[p.Service] = isBroken[p.Service] || !isCertified[p.Boot] && !isRestored
		}
	}
	return slices.DeleteFunc(excludeStrings(d.Services, d.Add), func(service string) bool {
		return !isBroken[service] && count[service] >= max(1, cert.Processes[service])
	})
}
