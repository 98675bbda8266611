package guard

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/registry/javarule"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// DubboRules stores the routing rules of Java Dubbo. A connection of sdk/nacos to the configuration group "dubbo"
// implements it. Its methods may be called concurrently.
type DubboRules interface {
	// Load returns a document; "" if it does not exist.
	Load(ctx context.Context, dataID string) (string, error)
	// Publish writes a document if its content is old. Otherwise the error wraps sdk.ErrConflict.
	Publish(ctx context.Context, dataID, content, old string) error
	// Remove deletes a document under the same condition.
	Remove(ctx context.Context, dataID, old string) error
}

const (
	// ruleCheckInterval is the time after which the guard notices that a rule was lost or edited.
	ruleCheckInterval = 10 * time.Second
	// ruleRetryDelay is the pause after a failed request.
	ruleRetryDelay = 3 * time.Second
	// ruleTimeout limits how long the requests for one rule can delay the edits of instances.
	ruleTimeout = 10 * time.Second
)

// callRules keeps the rules by which the Dubbo applications of a service call their own colour. The rules name no
// address, so they stay valid while no guard runs. The type is not safe for concurrent use.
type callRules struct {
	store DubboRules // nil: the guard writes no rules
	log   *slog.Logger

	applications []*applicationRule
	foreign      []string // the rules that a user has written; a change replaces the slice
	oldDubbo     string   // the version of an instance that ignores its rule
}

// applicationRule is what the guard knows about the rule of one application.
type applicationRule struct {
	application string
	services    []string // that the rule should name
	isStored    bool     // the last successful check has found or written these services
	isForeign   bool
	nextCheck   time.Time
	loggedError string
}

// routedServices returns the services that the rules must name. ch is nil between releases.
func routedServices(ch *sdk.Channel) []string {
	if ch == nil {
		return nil
	}
	return ch.Services
}

// addInstance adds the application of an instance, if that is one of Dubbo.
func (c *callRules) addInstance(record string, i Instance) {
	name := javarule.ApplicationOf(record, i.Metadata)
	isKnown := slices.ContainsFunc(c.applications, func(r *applicationRule) bool { return r.application == name })
	if c.store != nil && name != "" && !isKnown {
		c.applications = append(c.applications, &applicationRule{application: name})
	}
}

// findOldDubbo checks the versions of the present instances. plans has one plan for each record.
func (c *callRules) findOldDubbo(records []string, plans []Plan) {
	c.oldDubbo = ""
	for n, plan := range plans {
		for _, s := range plan.Steps {
			hasRule := c.store != nil && javarule.ApplicationOf(records[n], s.Instance.Metadata) != ""
			if version := javarule.DubboVersion(s.Instance.Metadata); hasRule && javarule.IgnoresRules(version) {
				c.oldDubbo = max(c.oldDubbo, version) // independent of the order, because a change causes a report
			}
		}
	}
}

// reconcile writes the rules during a release, and removes them between releases. It returns the blockers of the release.
func (c *callRules) reconcile(ctx context.Context, ch *sdk.Channel) (blockers []sdk.Blocker) {
	var foreign []string
	for _, r := range c.applications {
		c.reconcileRule(ctx, r, routedServices(ch))
		id := javarule.DataID(r.application)
		switch {
		case r.isForeign:
			foreign = append(foreign, id)
			blockers = append(blockers, wiretext.GuardRuleForeign.New(id))
		case !r.isStored:
			blockers = append(blockers, wiretext.GuardRuleUnwritten.New(id))
		}
	}
	c.foreign = foreign
	if ch == nil || ch.Release.Back || ch.IsWithdrawn(sdk.Blue) || ch.IsWithdrawn(sdk.Green) {
		return nil // the way back to the old code must not depend on a rule
	}
	return blockers
}

func (c *callRules) reconcileRule(ctx context.Context, r *applicationRule, services []string) {
	if !slices.Equal(r.services, services) {
		r.services = services
		r.isStored = false
	} else if time.Now().Before(r.nextCheck) {
		return
	}
	limited, cancel := context.WithTimeout(ctx, ruleTimeout)
	defer cancel()
	err := javarule.StoreOwnColor(limited, c.store, r.application, services)
	if errors.Is(err, sdk.ErrConflict) { // the guard of the other colour has written the same rule
		err = javarule.StoreOwnColor(limited, c.store, r.application, services)
	}
	r.nextCheck = time.Now().Add(ruleRetryDelay)
	if err == nil || errors.Is(err, javarule.ErrForeign) {
		r.isStored = err == nil
		r.isForeign = err != nil
		r.nextCheck = time.Now().Add(ruleCheckInterval)
	}
	switch {
	case err == nil:
		r.loggedError = ""
	case ctx.Err() == nil && err.Error() != r.loggedError:
		r.loggedError = err.Error()
		c.log.Warn("bluegreen: cannot update the rule for the calls of a Dubbo application", "error", err)
	}
}
