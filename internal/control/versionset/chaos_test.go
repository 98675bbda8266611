package versionset

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/line"
)

// randomScenario starts, stops and crashes gateways in random order while an operator releases several
// versions. It keeps a list of all running units, including the units of crashed gateways.
type randomScenario struct {
	*testCluster

	random          *rand.Rand
	runningUnits    map[*line.Unit]string // the boot id of the gateway that watches the unit
	nameCounter     int
	retiredSetCount int
}

func TestNoUnitRunsOnRetiredSet(t *testing.T) {
	seeds, retired := soak.Pick(6, 100), 0
	for seed := range uint64(seeds) {
		withCluster(t, func(t *testing.T, w *testCluster) {
			c := &randomScenario{testCluster: w, random: rand.New(rand.NewPCG(seed, 1)), runningUnits: map[*line.Unit]string{}}
			w.pushDelay = func() time.Duration {
				if c.random.IntN(5) == 0 {
					return time.Hour // lost; the process finds the change at its next poll
				}
				return time.Duration(c.random.IntN(1500)) * time.Millisecond
			}
			for range 80 {
				c.doRandomAction()
				if t.Failed() {
					t.Fatalf("seed %d", seed)
				}
			}
			retired += c.retiredSetCount
		})
	}
	if retired < seeds {
		t.Errorf("%d sets were retired in %d runs: that tries little", retired, seeds)
	}
}

// doRandomAction does one random action, and sometimes waits afterwards.
func (c *randomScenario) doRandomAction() {
	live := slices.Sorted(maps.Keys(c.liveGateways))
	switch n := c.random.IntN(20); {
	case len(live) == 0 || n == 0 && len(live) < 4:
		c.nameCounter++
		c.resumeUnits(c.startGateway(fmt.Sprint("b", c.nameCounter)))
	case n < 7:
		g := c.liveGateways[live[c.random.IntN(len(live))]]
		c.runningUnits[c.beginUnit(g)] = g.bootID
	case n < 11:
		c.endUnits(c.random.IntN(4) + 1)
	case n == 11:
		c.crashGateway(c.liveGateways[live[c.random.IntN(len(live))]])
		c.retireRandomSet()
	case n == 12:
		c.stopGateway(c.liveGateways[live[c.random.IntN(len(live))]])
	case n < 16:
		c.advanceRelease()
	default:
		c.retireRandomSet()
	}
	if c.random.IntN(3) == 0 {
		time.Sleep(time.Duration(c.random.IntN(12_000)) * time.Millisecond)
	}
}

// resumeUnits makes a new gateway resume the units of all gateways that are gone.
func (c *randomScenario) resumeUnits(g *gateway) {
	var pins []string
	for u, boot := range c.runningUnits {
		if c.liveGateways[boot] == nil {
			pins = append(pins, u.Pin())
			delete(c.runningUnits, u)
		}
	}
	units, err := g.Resume(c.t.Context(), pins...)
	if err != nil {
		c.t.Errorf("a unit whose set is gone: %v", err)
	}
	for _, u := range units {
		c.runningUnits[u] = g.bootID
	}
}

// endUnits ends up to n units of live gateways. The other units continue to run.
func (c *randomScenario) endUnits(n int) {
	for u, boot := range c.runningUnits {
		if c.liveGateways[boot] != nil && n > 0 {
			n--
			u.End()
			delete(c.runningUnits, u)
		}
	}
}

// advanceRelease does the next step of a release. Sometimes it does not wait until the processes follow.
func (c *randomScenario) advanceRelease() {
	ctx, lines := c.t.Context(), c.versionSets
	if c.random.IntN(2) == 0 {
		lines = New(c.versionSets.store, WithTimeout(0))
	}
	now, err := c.versionSets.Line(ctx, "spark")
	if err != nil {
		c.t.Fatal(err)
	}
	switch {
	case now.Percent < 100 && c.random.IntN(4) == 0:
		_, err = lines.Move(ctx, "spark", Rollback())
	case now.Percent < 100:
		_, err = lines.Move(ctx, "spark", Percent(min(100, now.Percent+50)))
	default:
		name := fmt.Sprint("v", now.Revision)
		if _, err = c.versionSets.Add(ctx, "spark", newSet(name)); err == nil {
			_, err = lines.Move(ctx, "spark", Swap(name, 50))
		}
	}
	if held := (&store.WaitError{}); err != nil && !errors.As(err, &held) {
		c.t.Error(err)
	}
}

// retireRandomSet tries to retire a random set. If this succeeds, no unit may run on the set.
func (c *randomScenario) retireRandomSet() {
	now, err := c.versionSets.Line(c.t.Context(), "spark")
	if err != nil {
		c.t.Fatal(err)
	}
	name := now.Sets[c.random.IntN(len(now.Sets))].Name
	_, err = c.versionSets.Retire(c.t.Context(), "spark", name, 0, Over{})
	refused, held := &RefusedError{}, &store.WaitError{}
	switch {
	case err == nil:
		c.retiredSetCount++
		for u, boot := range c.runningUnits {
			if u.Set == name {
				c.t.Errorf("%s is removed, but a unit of %s runs on it", name, boot)
			}
		}
	case !errors.As(err, &refused) && !errors.As(err, &held) && !errors.Is(err, sdk.ErrConflict):
		c.t.Error(err)
	}
}
