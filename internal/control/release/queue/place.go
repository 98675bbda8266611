package queue

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"sync"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/control/release/clock"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/wait/grace"
	"github.com/bluegreen-go/bluegreen/internal/wait/iolock"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	// beatInterval is the time between two signs of life of a job.
	beatInterval = 10 * time.Second
	// silenceLimit is how long a job must see no sign of life of another one, before it removes that one.
	silenceLimit = 45 * time.Second
	// maxReadGap is the longest time between two reads that counts as a watch. During an outage of Nacos, no job can write.
	maxReadGap = 2 * beatInterval
	// leaveTimeout limits how long an interrupted job tries to remove its entry.
	leaveTimeout = 2 * time.Second
	// maxShownSilence hides a job from displays. They read once, so they must compare two clocks.
	maxShownSilence = 5 * time.Minute
	// maxBegun is the number of begun releases that the document keeps.
	maxBegun = 50
)

// document is the content of [catalog.Queue].
type document struct {
	APIVersion string  `yaml:"apiVersion"`
	LastNumber int64   `yaml:"lastNumber"`
	Jobs       []Job   `yaml:"jobs,flow,omitempty"`
	Begun      []Begun `yaml:"begun,flow,omitempty"` // oldest first
}

// parse returns an empty queue for a damaged text, because each living job writes its entry again.
func parse(text string) *document {
	d := &document{}
	if yaml.Unmarshal([]byte(text), d) != nil {
		d = &document{}
	}
	d.APIVersion = sdk.APIVersion
	return d
}

// List returns the waiting jobs for a display, in their order.
func List(ctx context.Context, s *store.Store) ([]Job, error) {
	text, err := s.Load(ctx, catalog.Queue)
	return slices.DeleteFunc(inOrder(parse(text).Jobs), func(j Job) bool { return time.Since(j.At) > maxShownSilence }), err
}

// Add reads the services of the jobs' channels, unless they are known. A channel that cannot be read stays unknown.
func (m Members) Add(ctx context.Context, s *store.Store, jobs ...Job) {
	for _, j := range jobs {
		if _, isKnown := m[j.Channel]; isKnown {
			continue
		}
		if doc, err := s.Document(ctx, j.Channel); err == nil {
			m[j.Channel] = doc.Services
		}
	}
}

// Place is the entry of one job. Its methods are safe for concurrent use.
type Place struct {
	store     *store.Store
	stopBeats func()

	lock     iolock.Lock
	job      Job
	members  Members
	watched  map[string]watch // by the ID of a job
	lastRead time.Time
}

// watch is what a job has seen of another one, by its own clock.
type watch struct {
	beat      int64
	since     time.Time
	hasBeaten bool
}

// Enter adds a job at the end of the queue, and keeps it there until [Place.Leave]. It sets the ID and the number.
func Enter(ctx context.Context, s *store.Store, job Job) (*Place, error) {
	job.ID = rand.Text()[:10]
	p := &Place{store: s, job: job, members: Members{}}
	if err := p.write(ctx, nil); err != nil {
		return nil, err
	}
	beatCtx, stop := context.WithCancel(ctx)
	var beats sync.WaitGroup
	beats.Go(func() {
		for pause.For(beatCtx, beatInterval) {
			p.lock.Lock()
			_ = p.write(beatCtx, nil) // the next beat tries again
			p.lock.Unlock()
		}
	})
	p.stopBeats = func() { stop(); beats.Wait() }
	return p, nil
}

// write stores the entry with a new beat, and removes the entries that are still silent.
func (p *Place) write(ctx context.Context, silent []Job) error {
	job := p.job
	job.Beat, job.At = job.Beat+1, clock.Now()
	err := p.edit(ctx, func(d *document) {
		if p.job.Number == 0 {
			job.Number = d.LastNumber + 1
		}
		d.LastNumber = max(d.LastNumber, job.Number)
		d.Jobs = append(slices.DeleteFunc(d.Jobs, func(j Job) bool {
			return slices.ContainsFunc(silent, func(s Job) bool { return s.ID == j.ID && s.Beat == j.Beat })
		}), job)
	})
	if err == nil {
		p.job = job
	}
	return err
}

// edit changes the document. change gets it without the entry of this job.
func (p *Place) edit(ctx context.Context, change func(*document)) error {
	return p.store.Edit(ctx, catalog.Queue, func(text string) (string, error) {
		d := parse(text)
		d.Jobs = slices.DeleteFunc(d.Jobs, func(j Job) bool { return j.ID == p.job.ID })
		change(d)
		return sdk.Render(d)
	})
}

// Turn is the position of a job.
type Turn struct {
	// Ahead lists the jobs that must begin first.
	Ahead []Job
	// IsCertain means that one of them has given a sign of life since this job came.
	IsCertain bool
	// Overtaken lists the releases that later jobs have begun.
	Overtaken []Begun
}

// Check returns the position of the job, and removes silent jobs. If the job was removed itself, it returns to its old
// position. The caller must call Check every few seconds.
func (p *Place) Check(ctx context.Context) (turn Turn, err error) {
	p.lock.Lock()
	defer p.lock.Unlock()
	text, err := p.store.Load(ctx, catalog.Queue)
	if err != nil {
		return turn, err
	}
	d := parse(text)
	isListed := slices.ContainsFunc(d.Jobs, func(j Job) bool { return j.ID == p.job.ID })
	living, silent := p.watchOthers(d.Jobs, time.Now())
	if !isListed || len(silent) > 0 {
		if err := p.write(ctx, silent); err != nil && !errors.Is(err, sdk.ErrConflict) {
			return turn, err
		}
	}
	if len(living) > 0 {
		p.members.Add(ctx, p.store, p.job)
		p.members.Add(ctx, p.store, living...)
		turn.Ahead = ahead(living, p.job, p.members)
	}
	turn.IsCertain = slices.ContainsFunc(turn.Ahead, func(j Job) bool { return p.watched[j.ID].hasBeaten })
	turn.Overtaken = slices.DeleteFunc(d.Begun, func(b Begun) bool { return b.Number <= p.job.Number })
	return turn, nil
}

// watchOthers divides the other jobs by their signs of life.
func (p *Place) watchOthers(jobs []Job, now time.Time) (living, silent []Job) {
	watched, hasGap := make(map[string]watch, len(jobs)), now.Sub(p.lastRead) > maxReadGap
	for _, j := range jobs {
		if j.ID == p.job.ID {
			continue
		}
		w, isKnown := p.watched[j.ID]
		if hasBeaten := isKnown && w.beat != j.Beat; hasBeaten || !isKnown || hasGap {
			w = watch{beat: j.Beat, since: now, hasBeaten: hasBeaten || w.hasBeaten}
		}
		if watched[j.ID] = w; now.Sub(w.since) < silenceLimit {
			living = append(living, j)
		} else {
			silent = append(silent, j)
		}
	}
	p.watched, p.lastRead = watched, now
	return living, silent
}

// Update publishes the kind of the job, and whether it waits for an operator. After an error, the next beat does that.
func (p *Place) Update(ctx context.Context, kind Kind, isStalled bool) {
	p.lock.Lock()
	defer p.lock.Unlock()
	if p.job.Kind != kind || p.job.IsStalled != isStalled {
		p.job.Kind, p.job.IsStalled = kind, isStalled
		_ = p.write(ctx, nil)
	}
}

// Leave removes the entry, also if ctx has ended. hasNewerCode means that the job has begun a release which earlier jobs
// must not undo. After an error, the other jobs remove the entry as a silent one.
func (p *Place) Leave(ctx context.Context, hasNewerCode bool) {
	p.stopBeats()
	ctx, cancel := grace.Extend(ctx, leaveTimeout)
	defer cancel()
	_ = p.edit(ctx, func(d *document) {
		if hasNewerCode {
			d.Begun = append(d.Begun[max(0, len(d.Begun)-maxBegun+1):], Begun{p.job.Number, p.job.Channel, p.job.Release})
		}
	})
}
