package actions

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/pages"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// servicesOfPlan returns the services that a release or its rollback may add to the channel, deploy or remove.
func servicesOfPlan(p *plan.Plan) []string {
	services := slices.Concat(p.Add, p.Remove, p.Deploy.Services, slices.Sorted(maps.Keys(p.Deploy.Versions)))
	if c := p.Deploy.Controller; c != nil {
		services = slices.Concat(services, slices.Sorted(maps.Keys(c.From)), slices.Sorted(maps.Keys(c.To)))
	}
	return services
}

// needsApproval reports whether the user may give only approved services to the script of the last release. That holds
// for a limited role, and for each user who types versions, except an admin of all channels.
func needsApproval(u auth.User, p *plan.Plan, last *record.Record) bool {
	hasTypedVersions := last != nil && !maps.Equal(p.Deploy.Versions, last.ParsedPlan().Deploy.Versions)
	return u.Role < auth.Operator || u.Role < auth.Admin && hasTypedVersions
}

// unapprovedServices returns the services that a plan would give to the script of the last release, although the user
// needs an approval and no admin of all channels has given one. members are the services of the channel.
func unapprovedServices(u auth.User, p *plan.Plan, members []string, last *record.Record) []string {
	if !needsApproval(u, p, last) || p.Deploy.Command == "" && p.Deploy.URL == "" {
		return nil
	}
	deployed := slices.DeleteFunc(slices.Clone(members), func(service string) bool { return !p.Deploys(service) })
	return last.Unapproved(sortedSet(slices.Concat(deployed, servicesOfPlan(p))))
}

// checkNewMembers is like [FormHandler.checkRoleLimit], for the services that a channel would have after an edit or an
// undo. A release that has begun, such as one that waits for its time window, may deploy all of them.
func (h FormHandler) checkNewMembers(r *http.Request, channel string, members []string) error {
	u := auth.UserFromRequest(r)
	if err := h.checkRoleLimit(r, channel, members); err != nil || u.Role >= auth.Operator {
		return err
	}
	rec, err := release.NewRunner(h.Store).Get(r.Context(), channel)
	if errors.Is(err, record.ErrNoRelease) || err == nil && rec.State.Over() {
		return nil
	}
	if err != nil {
		return err
	}
	if services := unapprovedServices(u, rec.ParsedPlan(), members, rec); len(services) > 0 {
		return fmt.Errorf("%w: %s", pages.ErrUnapproved, strings.Join(services, ", "))
	}
	return nil
}

// checkRoleLimit returns [pages.ErrChannelForbidden] unless the user may operate the channel, and all channels
// from which it would get a service. Otherwise an operator of one channel could drain the services of all others.
//
// services are those of the action's result: of the document that it would publish, or of the plan that the runner
// would read. Each action that can change the services of a channel calls it.
func (h FormHandler) checkRoleLimit(r *http.Request, channel string, services []string) error {
	u := auth.UserFromRequest(r)
	if u.Role >= auth.Operator {
		return nil
	}
	if u.RoleIn(channel) < auth.Operator {
		return textAskForRole.NewError(pages.ErrChannelForbidden, channel, channel)
	}
	rules, err := h.Store.Rules(r.Context())
	if err != nil {
		return err
	}
	for _, service := range services {
		isMember, foreign := false, ""
		for _, ch := range rules.Channels() {
			isMember = isMember || ch.Name == channel && ch.Has(service)
			if ch.Has(service) && u.RoleIn(ch.Name) < auth.Operator {
				foreign = ch.Name
			}
		}
		if !isMember && foreign != "" {
			return textForeignService.NewError(pages.ErrChannelForbidden, foreign, service)
		}
	}
	return nil
}
