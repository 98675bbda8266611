package decision

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
)

func (c *teams) drawEvent(random *rand.Rand) {
	service := teamServices[random.IntN(len(teamServices))]
	if members := c.Last.Members(); len(members) > 0 && random.IntN(3) == 0 {
		service = members[random.IntN(len(members))]
	}
	switch n := random.IntN(40); {
	case n < 12:
		c.pushNew(service, "")
	case n < 16:
		c.pushNew(service, []string{bad, missing}[n%2])
	case n < 24:
		c.push(service, c.versionBefore(service, min(1, n%4)))
	case n < 27: // a team reverts its hotfix
		for _, v := range slices.SortedFunc(maps.Keys(c.rejected), func(a, b serviceVersion) int { return strings.Compare(a.version, b.version) }) {
			if v.service == service {
				c.push(service, v.version)
				break
			}
		}
	case n < 29:
		c.push(service, invalid)
	case n < 31:
		c.push(service, "")
	case n < 33:
		c.crash(service)
	case n < 36:
		c.isQuotaFull = !c.isQuotaFull && n == 33
		c.logf("the quota is full: %v", c.isQuotaFull)
	case n < 38 && c.adopting == "":
		c.adopting = fmt.Sprint("n", len(c.accepted))
		c.logf("the adoption of %s begins", c.adopting)
	case n < 38:
		c.adopt()
	case n < 39 && c.Last.IsRunning() && !c.Last.IsTakenBack() && !c.Last.isNewCodeAccepted():
		c.abort(record.Abort, "")
	case !c.Last.IsRunning():
		c.retry()
	}
}

// mendOwnFaults lets each team do what its own service needs. A team whose code is good does nothing, unless an
// abort without a known cause has stopped it.
func (c *teams) mendOwnFaults() {
	for _, service := range slices.Sorted(maps.Keys(c.accepted)) {
		v := serviceVersion{service, c.git[service]}
		cause, isRejected := c.rejected[v]
		isCalling := func(callers []serviceVersion) bool { return slices.Contains(callers, v) }
		switch {
		case v.version == "" && isRejected && cause == "" && !c.Last.IsRunning():
			c.retry()
		case v.version == "":
		case v.version == invalid, strings.HasSuffix(v.version, bad), strings.HasSuffix(v.version, missing), c.crashed[v],
			isRejected && (cause == "" || cause == service), slices.ContainsFunc(slices.Collect(maps.Values(c.calledBy)), isCalling):
			c.pushNew(service, "")
		}
	}
}

// hasUrgentChange reports whether a revert or a fix waits that has never failed.
func (c *teams) hasUrgentChange() bool {
	for service, version := range c.git {
		if c.isWaiting(service) && !c.gaveWay[serviceVersion{service, version}] && (c.isRevert(service, version) || c.isFix(service, version)) {
			return true
		}
	}
	return false
}

// releaseEverything ends all faults, and checks that each good commit is released and each removed service is gone.
func (c *teams) releaseEverything() {
	c.logf("no further faults")
	c.isQuotaFull = false
	for step := 0; !c.runsGit() || c.adopting != ""; step++ {
		c.require(step < 600, "the good commits %v are not released: %+v", c.git, c.Table())
		c.reconcile(true)
		c.mendOwnFaults()
		c.reconcile(true)
		if !c.hasUrgentChange() { // the adoption is stuck until then
			c.adopt()
		}
		c.advance(true)
	}
}

func TestTwelveTeams(t *testing.T) {
	seeds := uint64(60)
	if soak.On() {
		seeds = 3000
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random, c := rand.New(rand.NewPCG(seed, 0)), newTeams(t)
			for range 200 {
				for random.IntN(2+int(seed%10)) == 0 {
					c.drawEvent(random)
				}
				c.reconcile(random.IntN(3) > 0)
				c.advance(random.IntN(4) > 0)
			}
			c.releaseEverything()
		})
	}
}

// release runs one commit with new versions of the services to its end.
func (c *teams) release(services ...string) {
	for _, service := range services {
		c.pushNew(service, "")
	}
	c.runUntil("the commit is released", c.runsGit)
}

func (c *teams) awaitShare(service string, percent int) {
	c.t.Helper()
	c.runUntil(service+" has its share", func() bool { return c.shares()[serviceVersion{service, c.git[service]}] == percent })
}

func (c *teams) awaitStatus(status record.Status) {
	c.t.Helper()
	c.runUntil("the release is "+string(status), func() bool { return c.Last != nil && c.Last.State.Status == status })
}

func TestTwoThingsGoWrong(t *testing.T) {
	for name, story := range map[string]func(c *teams){
		"a second team reverts during a revert": func(c *teams) {
			c.release("a1", "b1", "c1")
			c.push("a1", "v0")
			c.awaitShare("a1", 50)
			c.push("b1", "v0")
		},
		"a fix arrives during another team's ramp": func(c *teams) {
			c.crash("a1")
			c.pushNew("b1", "")
			c.awaitShare("b1", 10)
			c.pushNew("a1", "")
		},
		"an image is missing, and a third team pushes": func(c *teams) {
			c.pushNew("a1", missing)
			c.pushNew("b1", "")
			c.awaitStatus(record.Failed)
			c.pushNew("c1", "")
			c.awaitShare("b1", 100)
		},
		"an adoption is stuck": func(c *teams) {
			c.release("a1", "b1")
			c.adopting = "n1"
			c.push("a1", "v0")
			c.awaitShare("a1", 100)
			c.crash("c1")
			c.pushNew("c1", "")
			c.awaitShare("c1", 100)
		},
		"a removal is refused": func(c *teams) {
			c.push("a2", "")
			c.awaitStatus(record.Failed)
			c.pushNew("a1", "")
			c.awaitShare("a1", 100)
			c.pushNew("b1", "")
			c.runUntil("a2 is gone", func() bool { return c.versionBefore("a2", 0) == "" })
			c.require(len(c.Last.Members()) == 1, "the removal shares its release: %s", c.describeRelease())
		},
		"a team reverts its hotfix": func(c *teams) {
			c.pushNew("a1", "")
			aborted := c.git["a1"]
			c.awaitShare("a1", 10)
			c.abort(record.Abort, "")
			c.pushNew("a1", "")
			c.awaitShare("a1", 10)
			c.push("a1", aborted)
			c.awaitStatus(record.GivenUp)
			c.retry()
			c.awaitShare("a1", 100)
		},
		"the quota is full for a fix": func(c *teams) {
			c.crash("a1")
			c.pushNew("a1", "")
			c.isQuotaFull = true
			c.awaitStatus(record.Failed)
			c.pushNew("b1", "")
			c.runUntil("the other change has failed too", func() bool { return c.Last.changes("b1") && c.Last.State.Status == record.Failed })
			c.reconcile(true)
			c.require(c.Last.State.Status == record.Failed && len(c.Memory.Rejected) == 0, "the failed releases take turns, or have rejected %v", c.Memory.Rejected)
			c.isQuotaFull = false
			c.awaitShare("a1", 100)
			c.require(c.versionBefore("b1", 0) == "v0", "the fix has waited for the whole release of b1")
		},
		"a team reverts after another team's adoption": func(c *teams) {
			c.release("a1")
			c.adopting = "n1"
			c.adopt()
			c.push("a1", "v0")
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newTeams(t)
			story(c)
			c.releaseEverything()
		})
	}
}

func TestRestlessTeamsDoNotKeepOthersFromCompleting(t *testing.T) {
	for name, restless := range map[string]func(c *teams, round int){
		"one team pushes":      func(c *teams, _ int) { c.pushNew("a1", "") },
		"two teams take turns": func(c *teams, round int) { c.pushNew(teamServices[round%2], "") },
		"one reverts each push": func(c *teams, round int) {
			c.push("a1", []string{c.versionBefore("a1", 1), fmt.Sprint("w", round)}[round%2])
		},
	} {
		for _, arrival := range []int{0, 7} { // in the first release of the restless teams, or after it has begun
			c := newTeams(t)
			c.logf("%s; the quiet team pushes at step %d", name, arrival)
			for c.pushNew("a1", ""); !c.runsGit(); c.advance(true) {
				c.reconcile(true)
			}
			const stepsBetweenPushes = 5 // a release has more before its acceptance
			for step := 0; step <= arrival || c.versionBefore("d1", 0) != c.git["d1"]; step++ {
				c.require(step < 12*stepsBetweenPushes, "the quiet team still waits")
				if step == arrival {
					c.pushNew("d1", "")
				}
				if step%stepsBetweenPushes == 0 {
					restless(c, step/stepsBetweenPushes)
				}
				c.reconcile(true)
				c.advance(true)
			}
		}
	}
}
