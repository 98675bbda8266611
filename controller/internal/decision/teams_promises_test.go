package decision

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// promises has what the users of a channel know. The checks read only this, Git and the shares, and never the
// memory of the controller.
type promises struct {
	accepted map[string][]string // the versions that each service has run, without those that were taken back
	// reverted has the running version of each service whose team has gone back to the previous one.
	reverted map[string]string
	// rejected has the service that has caused each rejection; "" if none is known.
	rejected map[serviceVersion]string
	// mayUndoRevert means that the last release was stopped for a reason that may stop a revert.
	mayUndoRevert bool
	// isInterrupted means that the controller has stopped the last release while it made progress.
	isInterrupted bool
	// gaveWay has the changes whose release has failed, and was replaced.
	gaveWay map[serviceVersion]bool
}

func newPromises() promises {
	return promises{accepted: map[string][]string{}, reverted: map[string]string{}, rejected: map[serviceVersion]string{}, gaveWay: map[serviceVersion]bool{}}
}

// versionBefore returns the running version of a service for 0, and earlier ones for larger numbers.
func (c *teams) versionBefore(service string, n int) string {
	all := c.accepted[service]
	return all[max(0, len(all)-1-n)]
}

func (c *teams) isRejected(service, version string) bool {
	_, isFound := c.rejected[serviceVersion{service, version}]
	return isFound
}

// isWaiting reports whether Git has a change of the service that the controller must release.
func (c *teams) isWaiting(service string) bool {
	version := c.git[service]
	return version != invalid && version != c.versionBefore(service, 0) && !c.isRejected(service, version)
}

func (c *teams) isRevert(service, version string) bool {
	return version != "" && version != c.versionBefore(service, 0) && version == c.versionBefore(service, 1)
}

// isFix reports whether the version replaces one that crashes.
func (c *teams) isFix(service, version string) bool {
	running := c.versionBefore(service, 0)
	return version != "" && version != invalid && version != running && c.crashed[serviceVersion{service, running}]
}

func (c *teams) notePush(service, version string) {
	if running := c.versionBefore(service, 0); c.isRevert(service, version) {
		c.reverted[service] = running
	} else if version == running {
		delete(c.reverted, service)
	}
	if version == invalid {
		return
	}
	// A removal has no code that could stay rejected, and a rejection for another's fault ends with either template.
	maps.DeleteFunc(c.rejected, func(v serviceVersion, cause string) bool {
		isForOther := cause != "" && cause != v.service
		return v.service == service && v.version != version && (v.version == "" || isForOther) ||
			isForOther && cause == service && !c.isRejected(service, version)
	})
}

// reject records the rejection of the cause and of its chain, or of all services of the release.
func (c *teams) reject(cause string) {
	for _, service := range c.Last.Members() {
		v := serviceVersion{service, c.Last.New()[service]}
		isInGit := c.git[service] == v.version || c.git[service] == invalid
		switch {
		case cause == "" || cause == service:
			if isInGit || v.version != "" {
				c.rejected[v] = cause
			}
		case service[0] == cause[0] && c.Last.New()[cause] != "" && isInGit && c.rejected[v] != service:
			c.rejected[v] = cause
		}
	}
}

func (c *teams) noteAbort(cause string) {
	c.mayUndoRevert = true
	c.reject(cause)
}

// noteInput records an input of the controller, before the release takes it.
func (c *teams) noteInput(in record.Input) {
	p := c.Last
	switch in {
	case record.Rollback:
		for _, service := range p.Members() {
			c.accepted[service] = []string{p.Old()[service]}
		}
	case record.Abort:
		hasFailed := p.State.Status == record.Failed
		c.isInterrupted = !hasFailed
		c.mayUndoRevert = hasFailed || slices.ContainsFunc(slices.Collect(maps.Keys(c.accepted)), func(service string) bool {
			return c.isFix(service, c.git[service]) || p.changes(service) && (c.git[service] == p.Old()[service] || c.isFix(service, p.New()[service]))
		})
		for _, service := range p.Members() {
			c.gaveWay[serviceVersion{service, p.New()[service]}] = hasFailed || c.gaveWay[serviceVersion{service, p.New()[service]}]
		}
		hasPush := slices.ContainsFunc(slices.Collect(maps.Keys(c.accepted)), func(service string) bool {
			return c.git[service] != p.New()[service] && (p.changes(service) || c.isWaiting(service))
		})
		for _, service := range c.faultyServices() {
			if hasPush && c.git[service] == p.New()[service] {
				c.reject(service)
			}
		}
	}
}

func (c *teams) noteAcceptance() {
	p := c.Last
	maps.DeleteFunc(c.rejected, func(v serviceVersion, cause string) bool {
		return p.changes(v.service) || v.version == "" && cause == v.service
	})
	for _, service := range p.Members() {
		if version := p.New()[service]; c.isRevert(service, version) {
			c.accepted[service] = []string{version}
		} else {
			c.accepted[service] = append(c.accepted[service], version)
		}
		delete(c.reverted, service)
	}
}

// forgetRemovedServices makes the return of a service new code, once another release has followed its removal.
func (c *teams) forgetRemovedServices() {
	for service := range c.accepted {
		if c.git[service] == "" && c.versionBefore(service, 0) == "" && !c.Last.changes(service) && c.Colors.Blue[service]+c.Colors.Green[service] == "" {
			c.accepted[service] = []string{""}
		}
	}
}

// checkBeginning checks the contents of the release that has just replaced or followed the last one.
func (c *teams) checkBeginning(d Decision, last *Progress) {
	p, kinds := c.Last, map[string]bool{}
	c.require(len(p.Members()) > 0 || last.IsRunning(), "a release changes nothing")
	for service := range c.accepted {
		version, running, wanted := d.Begin[service], c.versionBefore(service, 0), c.git[service]
		c.require(version == running || version == wanted && version != invalid, "%s restarts with %q, which its team does not want", service, version)
		if version != running {
			kinds[map[bool]string{true: "revert"}[c.isRevert(service, version) && !c.isFix(service, version)]] = true
			c.require(!c.isRejected(service, version), "the rejected version %q of %s returns", version, service)
		}
	}
	c.require(len(kinds) < 2, "a revert shares its release with other code")
	isOrdinary := !kinds["revert"] && !slices.ContainsFunc(p.Members(), func(service string) bool { return c.isFix(service, p.New()[service]) })
	c.require(!isOrdinary || c.adopting == "" || last.IsRunning(), "an ordinary release begins before an adoption")
	for service, wanted := range c.git {
		if isOrdinary && c.isWaiting(service) && !c.gaveWay[serviceVersion{service, wanted}] {
			c.require(!c.isRevert(service, wanted) && !c.isDown(service), "the revert or the fix of %s does not go first", service)
			isUntouched := c.isInterrupted && last.IsRunning() && last.changes(service) && wanted == last.New()[service]
			c.require(!isUntouched || d.Begin[service] == wanted, "%s restarts for the push of another team", service)
		}
	}
	c.mayUndoRevert, c.isInterrupted = false, false
	for service := range c.accepted {
		if serving := p.Old()[service]; serving != c.versionBefore(service, 0) { // a rollback has not come so far
			c.accepted[service] = append(c.accepted[service], serving)
		}
	}
}

// shares returns the percentage of the requests that each version has.
func (c *teams) shares() map[serviceVersion]int {
	all := map[serviceVersion]int{}
	for _, color := range sdk.Colors {
		for service, version := range c.Colors.Of(color) {
			all[serviceVersion{service, version}] += c.shareOf(color)
		}
	}
	return all
}

// checkShares checks each version that has gained users in a step.
func (c *teams) checkShares(before map[serviceVersion]int) {
	p, nextStep := c.Last, map[int]int{0: 10, 10: 50, 50: 100}
	now := c.shares()
	for v, share := range now {
		if share <= before[v] {
			continue
		}
		gain := []any{v.service, v.version, before[v], share}
		c.require(!c.isRejected(v.service, v.version), "the rejected code %s %s goes from %d%% to %d%%", gain...)
		previous := serviceVersion{v.service, c.versionBefore(v.service, 1)}
		c.require(c.reverted[v.service] != v.version || now[previous] >= before[previous] || c.mayUndoRevert, "the reverted code %s %s goes from %d%% to %d%%", gain...)
		if v.version != c.versionBefore(v.service, 0) {
			isWanted := c.git[v.service] == v.version || c.isRevert(v.service, v.version) && c.git[v.service] != p.Old()[v.service]
			c.require(isWanted, "the withdrawn code %s %s goes from %d%% to %d%%", gain...)
			c.require(share == nextStep[before[v]] || c.isFix(v.service, v.version), "%s %s skips the ramp, from %d%% to %d%%", gain...)
		}
	}
	for service := range c.accepted {
		c.require(p.changes(service) || c.versionBefore(service, 0) == "" || c.Colors.Blue[service]+c.Colors.Green[service] != "", "%s has lost its colours", service)
	}
}
