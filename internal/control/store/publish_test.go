package store

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func stages(blue, green sdk.Stage) sdk.PerColor[sdk.Stage] {
	return sdk.PerColor[sdk.Stage]{Blue: blue, Green: green}
}

// channel returns an active channel.
func channel(split sdk.PerColor[int], stage sdk.PerColor[sdk.Stage]) *sdk.Channel {
	return &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "checkout", Revision: 7, State: sdk.Active, WhenEmpty: sdk.UseOther,
		Services: []string{"order", "payment"}, Share: split, Stage: stage,
	}
}

// publishModel is the model for the property test: processes that converge at any pace, restart and
// disappear, and all published documents.
type publishModel struct {
	t                  *rapid.T
	memory             *Memory
	op                 *operation
	docs               []*sdk.Channel // index: revision - 1
	reports            map[string]*sdk.Report
	convergedRevisions map[string][]int64 // all revisions at which a process has converged
	bootCount          int
}

func (e *publishModel) startProcess(service string, color sdk.Color) {
	e.bootCount++
	boot := fmt.Sprintf("b%d", e.bootCount)
	e.reports[boot] = &sdk.Report{Identity: sdk.Identity{Service: service, Color: color, Boot: boot, Host: boot}, Origin: sdk.FromSource}
	e.converge(boot, 0)
}

// converge makes a process converge at a revision. 0 means at none.
func (e *publishModel) converge(boot string, revision int64) {
	e.convergedRevisions[boot] = append(e.convergedRevisions[boot], revision)
	a := e.reports[boot]
	a.Seq++
	a.Channels = []sdk.ChannelReport{{Channel: "checkout", Revision: revision, Converged: revision}}
	e.memory.PutAgent(*a)
	e.op.observeProcesses(context.Background(), nil)
}

// step publishes the result of a random pure step in the same way as the operations do.
func (e *publishModel) step() {
	color := rapid.SampledFrom(sdk.Colors[:]).Draw(e.t, "color")
	n, m := rapid.IntRange(-1, 3).Draw(e.t, "blue"), rapid.IntRange(0, 3).Draw(e.t, "green")
	cur := e.op.doc.Channel
	steps := []func() (*sdk.Channel, error){
		func() (*sdk.Channel, error) { return transition.Activate(cur, sdk.Release{}) },
		func() (*sdk.Channel, error) { return transition.RegisterColor(cur, color) },
		func() (*sdk.Channel, error) { return transition.SetShare(cur, share(n, m)) },
		func() (*sdk.Channel, error) { return transition.Promote(cur, color) },
		func() (*sdk.Channel, error) { return transition.StopNewRequests(cur, color) },
		func() (*sdk.Channel, error) { return transition.MoveConsumersAndJobs(cur, color) },
		func() (*sdk.Channel, error) { return transition.TakeOut(cur, color) },
		func() (*sdk.Channel, error) { return transition.TakeOut(cur, color) },
		func() (*sdk.Channel, error) { return transition.BeginAbort(cur, color) },
		func() (*sdk.Channel, error) { return transition.AbortImmediately(cur, color) },
		func() (*sdk.Channel, error) { return transition.EqualizeShares(cur) },
		func() (*sdk.Channel, error) { return transition.Deactivate(cur) },
		func() (*sdk.Channel, error) { return transition.RequestReports(cur) },
	}
	next, err := steps[rapid.IntRange(0, len(steps)-1).Draw(e.t, "step")]()
	if err = e.op.Publish(context.Background(), next, err, message.Text("step")); err != nil {
		if e.op.doc.Channel != cur {
			e.t.Fatalf("refused, but published: %v", err)
		}
		return
	}
	e.checkPublish(cur, e.op.doc)
	e.docs = append(e.docs, e.op.doc.Channel)
}

// checkPublish checks the publish with its own implementation of the rules.
func (e *publishModel) checkPublish(prev *sdk.Channel, doc Doc) {
	next, err := sdk.ParseChannelStrict(doc.Text)
	if err != nil {
		e.t.Fatalf("invalid document: %v", err)
	}
	if next.Revision != prev.Revision+1 {
		e.t.Fatalf("revision %d after %d", next.Revision, prev.Revision)
	}
	in, left := 0, 0
	for _, c := range sdk.Colors {
		was, is := prev.StageOf(c) >= sdk.Registered, next.StageOf(c) >= sdk.Registered
		if !was && is {
			in++
		}
		if was && !is {
			left++
			e.checkColorTakenOut(prev, c)
		}
	}
	if in > 0 && left > 0 || left == 2 {
		e.t.Fatalf("%d in and %d out at once", in, left)
	}
}

// checkColorTakenOut checks each process of the other colour, also those that are gone. It must have
// converged at a revision since which that colour was in without a break.
func (e *publishModel) checkColorTakenOut(prev *sdk.Channel, color sdk.Color) {
	other, found := color.Other(), false
	for boot, a := range e.reports {
		if a.Identity.Color != other || !prev.Has(a.Identity.Service) {
			continue
		}
		found = true
		if !e.hasServingProof(boot, prev.Revision, other) {
			e.t.Fatalf("%s left at revision %d, but %s/%s never converged at a revision with %s in", color, prev.Revision+1, boot, a.Identity.Service, other)
		}
	}
	if !found {
		e.t.Fatalf("%s left, but no process of %s was ever seen", color, other)
	}
}

// hasServingProof reports whether a process has converged at a revision since which the colour was in
// without a break.
func (e *publishModel) hasServingProof(boot string, upTo int64, color sdk.Color) bool {
	for rev := upTo; rev >= 1; rev-- {
		if e.docs[rev-1].StageOf(color) < sdk.Registered {
			return false
		}
		if slices.Contains(e.convergedRevisions[boot], rev) {
			return true
		}
	}
	return false
}

// No sequence of steps publishes an invalid document, adds one colour and removes the other at
// once, or takes a colour out before the other one can replace it. Processes may restart and
// disappear at any time.
func TestNoSequenceOfStepsBreaksPublishRules(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		ctx := context.Background()
		e := &publishModel{t: t, memory: NewMemory(), reports: map[string]*sdk.Report{}, convergedRevisions: map[string][]int64{}}
		s := New(e.memory, WithAuthor("test"))
		doc, err := s.Create(ctx, "checkout", []string{"order", "payment"})
		if err != nil {
			t.Fatal(err)
		}
		e.docs = append(e.docs, doc.Channel)
		if e.op, err = beginOperation(ctx, s, "checkout"); err != nil {
			t.Fatal(err)
		}
		if err := s.claimServices(ctx, doc.Channel); err != nil {
			t.Fatal(err)
		}
		for _, c := range sdk.Colors {
			e.startProcess("order", c)
			e.startProcess("payment", c)
		}
		for range rapid.IntRange(20, 120).Draw(t, "events") {
			boots := slices.Sorted(maps.Keys(e.reports))
			boot := rapid.SampledFrom(boots).Draw(t, "boot")
			top := e.op.doc.Revision
			switch rapid.IntRange(0, 11).Draw(t, "event") {
			case 0, 1: // one process converges at any revision
				rev := rapid.Int64Range(0, top).Draw(t, "revision")
				e.converge(boot, rev)
			case 2, 3: // all processes converge
				for _, b := range boots {
					e.converge(b, top)
				}
			case 4: // a process starts
				if len(boots) < 6 {
					id := e.reports[boot].Identity
					e.startProcess(id.Service, id.Color)
				}
			case 5: // a process disappears without a goodbye
				e.memory.RemoveAgent(boot)
				e.op.observeProcesses(ctx, nil)
			default:
				e.step()
			}
		}
	})
}
