package job

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// This file decides whether the deadline of an abort ends the runs of a process. It does not if the other colour has
// the same code and configuration: a cut would lose work, and protect nobody.

// comparisonTimeout limits the reads for that decision. Without an answer, the deadline applies.
const comparisonTimeout = 5 * time.Second

// runDeadline owns the context of the runs of all jobs of a process.
type runDeadline struct {
	client    *sdk.Client
	runs      atomic.Int64
	watchOnce sync.Once

	mu         sync.Mutex
	ctx        context.Context
	cancel     context.CancelCauseFunc
	work       context.Context // the newest result of [sdk.Client.WorkContext]
	comparison *comparison     // of the newest withdrawal that has met a run
}

// comparison is the result of comparing the colours for one withdrawal.
type comparison struct {
	deadline        time.Time
	isDone, isEqual bool
}

func runDeadlineOf(client *sdk.Client) *runDeadline {
	d := client.Process().JobDeadline.Get(func() *runDeadline { return &runDeadline{client: client} })
	d.watchOnce.Do(func() { client.Subscribe(func(*sdk.Rules) { d.update() }) })
	return d
}

// context returns the context for a new run.
func (d *runDeadline) context() context.Context {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.ctx == nil || d.ctx.Err() != nil && d.client.WorkContext().Err() == nil {
		d.ctx, d.cancel = context.WithCancelCause(context.Background())
	}
	return d.ctx
}

// update ends the context if the deadline has passed and applies. It reports whether the runs may finish in spite of
// a withdrawal.
func (d *runDeadline) update() (mayFinish bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if work := d.client.WorkContext(); work != d.work {
		d.work = work
		context.AfterFunc(work, func() { d.update() })
	}
	self := d.client.Identity()
	ch := d.client.Rules().ActiveChannel(self.Service)
	if !ch.IsWithdrawn(self.Color) {
		return false
	}
	if d.runs.Load() > 0 && allowsFinishing(ch, self) {
		if c := d.compareOnce(ch); !c.isDone || c.isEqual {
			return c.isEqual
		}
	}
	if d.work.Err() != nil && d.cancel != nil {
		d.cancel(sdk.ErrWithdrawn)
	}
	return false
}

// compareOnce returns the comparison for the present withdrawal, and begins it at the first call. The caller holds d.mu.
func (d *runDeadline) compareOnce(ch *sdk.Channel) *comparison {
	deadline := ch.Drains.Of(d.client.Identity().Color).Deadline
	if d.comparison == nil || !d.comparison.deadline.Equal(deadline) {
		c := &comparison{deadline: deadline}
		d.comparison = c
		go func() {
			isEqual := d.compareColors(ch)
			d.mu.Lock()
			c.isDone, c.isEqual = true, isEqual
			d.mu.Unlock()
			d.update()
			d.client.Recheck()
		}()
	}
	return d.comparison
}

// compareColors reports whether both colours have the same code, and the release changes no configuration.
func (d *runDeadline) compareColors(ch *sdk.Channel) bool {
	source, hasReports := d.client.Source().(interface {
		Peers(ctx context.Context, service string) ([]sdk.Report, error)
	})
	if !hasReports {
		return false
	}
	ctx, cancel := context.WithTimeout(context.Background(), comparisonTimeout)
	defer cancel()
	peers, err := source.Peers(ctx, d.client.Identity().Service)
	if err != nil || !hasSameCode(d.client.Identity(), peers) {
		return false
	}
	text, err := d.client.Source().Load(ctx, catalog.Pins+ch.Name)
	if err != nil {
		return false
	}
	pins, err := appconfig.ParsePins(text)
	return err == nil && !pins.AppliesTo(ch.Release.ID)
}

// allowsFinishing is false in an emergency stop, and if the code of the other colour is being taken back too.
func allowsFinishing(ch *sdk.Channel, self sdk.Identity) bool {
	return ch.Zero == nil && !ch.IsWaived(self.Service, self.Color.Other())
}

// hasSameCode reports whether all processes of the other colour have the version of this one. One version may name
// several programs, such as latest, so those count too if they are known.
func hasSameCode(self sdk.Identity, peers []sdk.Report) bool {
	var own inventory.Program
	if i := slices.IndexFunc(peers, func(r sdk.Report) bool { return r.Identity.Boot == self.Boot }); i >= 0 {
		own = programOf(&peers[i])
	}
	hasOther := false
	for i := range peers {
		id, program := peers[i].Identity, programOf(&peers[i])
		if id.Color != self.Color.Other() || id.Lane != "" {
			continue
		}
		isComparable := own != "" && program.Platform() == own.Platform()
		if id.Version != self.Version || isComparable && program != own || !isComparable && self.Version == "" {
			return false
		}
		hasOther = true
	}
	return hasOther
}

// programOf returns "" if the report names no program.
func programOf(r *sdk.Report) inventory.Program {
	if programs, _ := sdk.ReadSections[inventory.Program](r, inventory.ProgramSection); len(programs) > 0 {
		return programs[0]
	}
	return ""
}
