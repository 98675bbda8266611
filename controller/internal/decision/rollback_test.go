package decision

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// drawRelease returns the code before and after a release that changes, adds or removes some of a, b and c.
// It keeps x and y.
func drawRelease(random *rand.Rand) (from, to Code) {
	from, to = parseCode("x1 y1"), parseCode("x1 y1")
	for _, service := range []string{"a", "b", "c"}[:1+random.IntN(3)] {
		switch random.IntN(4) {
		case 0:
			from[service] = "1"
		case 1:
			to[service] = "2"
		default:
			from[service], to[service] = "1", "2"
		}
	}
	return from, to
}

func channelOf(colors sdk.PerColor[Code]) *sdk.Channel {
	return &sdk.Channel{Services: servicesOf(colors.Blue, colors.Green), Stage: sdk.Both(sdk.Full)}
}

func TestRollbackKeepsWhatHasChangedSinceItsRelease(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		from, to := drawRelease(random)
		last := newProgressOf(t, "r1", Change{From: from, To: to}).advanceTo("", record.Rollback)
		now, want, isOutdated := maps.Clone(to), maps.Clone(from), false
		for _, service := range append(servicesOf(to), "n") {
			switch n := random.IntN(4); {
			case n == 0: // it leaves the channel
				delete(now, service)
				delete(want, service)
			case n == 1 && last.changes(service):
				now[service] = "3"
			case n == 1: // it is adopted, or gets another version
				now[service], want[service], isOutdated = "3", "3", isOutdated || to[service] != ""
			}
		}
		got := last.LimitRollback(sdk.Both(now), channelOf(sdk.Both(now)))
		if !maps.Equal(got.Old(), want) || got.hasOutdatedPlan != isOutdated {
			t.Errorf("%v→%v, now %v: got %v, outdated %v; want %v, %v", from, to, now, got.Old(), got.hasOutdatedPlan, want, isOutdated)
		}
		if slices.ContainsFunc(got.Members(), func(service string) bool { return from[service] == to[service] }) || !maps.Equal(last.Old(), from) {
			t.Errorf("%v→%v, now %v: got the members %v, and the stored plan has %v", from, to, now, got.Members(), last.Old())
		}
	}
}

func TestRollbackRemovesTheCodeOfAReplacedRelease(t *testing.T) {
	from := parseCode("a1 b1")
	last := newProgressOf(t, "r2", Change{From: from, To: parseCode("a2 b1"), Remove: []string{"n"}}).advanceTo("", record.Rollback)
	colors := sdk.PerColor[Code]{Blue: parseCode("a1 b2 n1"), Green: from}
	if got := last.LimitRollback(colors, channelOf(colors)); !maps.Equal(got.Old(), from) || got.hasOutdatedPlan {
		t.Errorf("got %v, outdated %v; want %v", got.Old(), got.hasOutdatedPlan, from)
	}
}

// failedRollback is a channel whose rollback has failed, because old images are missing.
type failedRollback struct {
	t *testing.T
	Situation

	kept, rolledBack Code
	missing          []string // the services whose kept version does not start
	drained          sdk.Color
	log              []string
}

func newFailedRollback(t *testing.T, from, to Code, isRevert bool, missing ...string) *failedRollback {
	c := &failedRollback{t: t, kept: from, rolledBack: to, missing: missing}
	c.Templates, c.Colors = maps.Clone(to), sdk.Both(to)
	c.Last = newProgressOf(t, "r0", Change{From: from, To: to}).advanceTo("")
	if c.step(); isRevert {
		c.Templates, c.Memory.InterruptedRelease = maps.Clone(from), "r0"
	}
	c.Last.applyInput(record.Rollback)
	c.await("the rollback fails", func() bool { return c.Last.State.Status == record.Failed })
	return c
}

// step joins the decisions as the reconciler does, and executes one step of the release.
func (c *failedRollback) step() {
	if c.Memory = c.Memory.Follow(c.Last, func() Blame { return Blame{} }); !c.Last.IsRunning() {
		c.Memory = c.Memory.FollowColors(c.Colors)
	}
	c.Memory = c.Memory.Collect(c.Situation)
	d := Decide(c.Situation)
	if c.Memory = c.Memory.Remember(c.Table()); !d.IsEmpty() {
		c.log = append(c.log, describeDecision(d))
	}
	switch {
	case d.Begin != nil:
		c.begin(d.Begin)
	case d.Input != "":
		c.Memory = c.Memory.After(d, c.Last, func(cause string) Blame { return Blame{Cause: cause} })
		c.Last.applyInput(d.Input)
	}
	if c.Faulty = nil; c.Last.IsRunning() {
		c.execute()
	}
}

func (c *failedRollback) begin(code Code) {
	ch, isReplacement := channelOf(c.Colors), c.Last.IsRunning()
	first := sdk.Blue
	if isReplacement {
		first = c.drained
	}
	change := ChangeOf(c.Situation, code, ch, first)
	c.Memory = c.Memory.BeforeRelease(code, c.Last, "")
	c.Last, c.drained = newProgressOf(c.t, fmt.Sprint("r", len(c.log)), change), first
	c.Last.Plan.First = first
	c.Last.setState(record.State{Status: record.Running, Deployed: isReplacement})
}

func (c *failedRollback) execute() {
	p, step := c.Last, c.Last.Step()
	if step.Kind == plan.DeployTo && !p.IsAborted() {
		code := p.CodeOf(step.Color)
		c.Colors, c.drained = c.Colors.With(step.Color, code), step.Color
		c.Faulty = slices.DeleteFunc(slices.Clone(c.missing), func(service string) bool { return code[service] != c.kept[service] })
	}
	switch {
	case len(c.Faulty) > 0:
		p.applyInput(record.Fail)
	case p.State.Status == record.Failed:
		p.applyInput(record.Retry)
	default:
		p.advance()
	}
}

func (c *failedRollback) await(what string, holds func() bool) {
	c.t.Helper()
	for step := 0; !holds(); step++ {
		if c.step(); step > 150 {
			c.t.Fatalf("%s: that does not happen after %v→%v; the colours have %v, and the services are %+v\n%s",
				what, c.kept, c.rolledBack, c.Colors, c.Table(), strings.Join(c.log, "\n"))
		}
	}
}

// release pushes a version, and waits until both colours have it.
func (c *failedRollback) release(service, version string) {
	c.t.Helper()
	c.Templates[service] = version
	c.await(service+" is released", func() bool { return c.Colors.Blue[service] == version && c.Colors.Green[service] == version })
}

// awaitCode waits until the controller has nothing left to do, and both colours have the code with the templates of x and y.
func (c *failedRollback) awaitCode(code Code) {
	c.t.Helper()
	code = maps.Clone(code)
	code["x"], code["y"] = c.Templates["x"], c.Templates["y"]
	idleSteps := 0
	c.await(fmt.Sprint("the channel rests with ", code), func() bool {
		if idleSteps++; c.Last.IsRunning() || !maps.Equal(c.Colors.Blue, code) || !maps.Equal(c.Colors.Green, code) {
			idleSteps = 0
		}
		return idleSteps == 3
	})
}

func TestServicesOfAReplacedRollbackReturnToTheirKeptVersions(t *testing.T) {
	for seed := range uint64(60) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			from, to := drawRelease(random)
			from["m"], to["m"] = "1", "2"
			missing := slices.DeleteFunc(servicesOf(from), func(service string) bool { return service != "m" && (service > "c" || random.IntN(3) > 0) })
			isRevert := random.IntN(3) == 0
			c := newFailedRollback(t, from, to, isRevert, missing...)
			for push := range 1 + random.IntN(3) { // the missing images block no other team
				c.release([]string{"x", "y"}[random.IntN(2)], fmt.Sprint(push+2))
				for range random.IntN(20) {
					c.step()
				}
			}
			if random.IntN(3) == 0 { // a hotfix is aborted
				c.Templates["m"] = "3"
				c.await("the hotfix has users", func() bool { return c.Last.New()["m"] == "3" && c.Last.Step().Phase == plan.Verifying })
				c.Last.applyInput(record.Abort)
			}
			c.missing = nil
			c.awaitCode(from)

			c.Templates["m"] = "2"
			c.awaitCode(from)
			if row, _ := c.Table().Find("m"); row.State != v1alpha1.ServiceRejected || row.Running != "1" {
				t.Errorf("got %+v, want the version 2 rejected", row)
			}
			c.Memory = c.Memory.Retry(c.Last)
			c.awaitCode(c.Templates)
		})
	}
}

func TestAbortedReturnDoesNotBeginAgain(t *testing.T) {
	for _, codes := range [][2]string{{"m1 x1 y1", "m2 x1 y1"}, {"m1 x1 y1", "x1 y1"}} {
		from, to := parseCode(codes[0]), parseCode(codes[1])
		c := newFailedRollback(t, from, to, false, "m")
		c.release("x", "2")
		c.missing = nil
		c.await("the kept version has users", func() bool { return c.Last.New()["m"] == "1" && c.Last.Step().Phase == plan.Verifying })
		c.Last.applyInput(record.GateBad)
		c.awaitCode(to)
		if row, _ := c.Table().Find("m"); row.State != v1alpha1.ServiceRejected {
			t.Errorf("got %+v, want a rejected service", row)
		}
	}
}

func TestAnotherAcceptedVersionEndsTheReturn(t *testing.T) {
	c := newFailedRollback(t, parseCode("m1 x1 y1"), parseCode("m2 x1 y1"), false, "m")
	c.release("x", "2")
	c.release("m", "3")
	c.awaitCode(parseCode("m3"))
	c.release("m", "2")
}
