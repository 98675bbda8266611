package world

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	// longestIdleTime is how much of a time without any job, release or fault the world simulates. It skips the rest.
	longestIdleTime = 30 * time.Second
	// overtime is how long a day may last after its last push.
	overtime = 4 * time.Hour

	officeTick = 100 * ms
	// failingPart is the part of its calls that a bad version fails.
	failingPart = 0.3
)

// DayResult is what has happened in a [Day].
type DayResult struct {
	Jobs     []DayJob          // those of the pushes, and then the reverts and fixes
	Versions map[string]string // of each service in the evening
	Broken   map[string]string // the first example of each broken promise
	Journal  string
}

// DayJob is what has become of a job.
type DayJob struct {
	Release   string
	ExitCodes []int         // of its apply, and of each later apply or rollback that a person has started for it
	Wait      time.Duration // from its first start until its release began, or until it ended without one
	Took      time.Duration // from then until that release was over
}

// office is one run of a [Day]: the pipelines of the teams, their people, and the deployment system.
type office struct {
	Day
	world   *world
	authors atomic.Int64

	// mu guards all other fields, and those of the jobs and steps. Nacos takes it under its own lock.
	mu       sync.Mutex
	agenda   []appointment
	skipped  time.Duration // idle time that was not simulated
	busy     int           // tasks in progress
	jobs     []*dayJob
	steps    []*step                   // that run
	records  map[string]*record.Record // the present one of each channel
	inForce  map[string]string         // for each service, the last version that both colours have had
	mending  map[string]bool           // services whose team deals with an outage
	silenced map[string]time.Time      // when each channel last had a job killed or cut off that may go first
	stopSeen time.Time                 // when a release was last stopped or without a runner
}

// appointment is a task that begins at a time of the day.
type appointment struct {
	at   time.Duration
	task func()
}

// RunDay runs a day. The seed has the same effect as in [Run].
func RunDay(t *testing.T, command Command, d Day, seed uint64) (result DayResult) {
	t.Helper()
	if err := d.validate(); err != nil {
		t.Fatal(err)
	}
	w := &world{Story: d.story(), runCommand: command}
	w.office = &office{
		Day: d, world: w, records: map[string]*record.Record{}, inForce: map[string]string{},
		mending: map[string]bool{}, silenced: map[string]time.Time{},
	}
	w.Code = w.office.effectOf
	runInBubble(t, w, seed, func(*testing.T, *world) { result = w.office.run() })
	return result
}

func (o *office) run() DayResult {
	w := o.world
	end := w.begin()
	defer end()
	for _, service := range o.services() {
		o.inForce[service] = oldVersion
	}
	w.startFleet()
	time.Sleep(bootTime)
	o.createChannels()
	time.Sleep(time.Until(w.appliedAt) - leadTime)
	load, stopLoad := context.WithCancel(w.ctx)
	w.traffic = load
	w.tasks.Go(func() { w.sendRequests(load, w.userRate, false) })
	time.Sleep(leadTime)
	o.work()
	stopLoad()
	time.Sleep(coolDownTime)
	return o.finish()
}

func (o *office) createChannels() {
	channels := o.channels()
	for _, name := range sortedKeys(channels) {
		if !o.world.command("channel", "create", name, "--services", strings.Join(channels[name], ",")) {
			o.world.judge.breaks(invalid, "the channel %s was refused", name)
		}
		const plan = "apiVersion: bluegreen/v1\nchannel: %s\ndeploy: {url: http://%s/}\nwaits: {answer: %v}\n%s"
		o.world.writeFile(name+".yaml", fmt.Sprintf(plan, name, deployHost, answerTime, ramps[o.Ramp]))
	}
}

// work keeps the appointments of the day, and returns when nothing is left to do.
func (o *office) work() {
	limit := overtime
	withLock(&o.mu, func() {
		for _, p := range o.Pushes {
			job := o.addJob(p)
			o.schedule(p.At, func() { o.runJob(job) })
			limit = max(limit, p.At+overtime)
		}
	})
	for idleSince, isOver := time.Now(), false; !isOver; time.Sleep(officeTick) {
		withLock(&o.mu, func() {
			for len(o.agenda) > 0 && o.agenda[0].at <= o.now() {
				o.startTask(o.agenda[0].task)
				o.agenda = o.agenda[1:]
			}
			if o.world.elapsed()%time.Second == 0 {
				o.callPeople()
				o.checkWaits()
			}
			switch {
			case o.now() > limit:
				o.world.judge.breaks(stuck, "the day has not ended %v after its last push", overtime)
				isOver = true
			case o.busy > 0 || len(o.unfinished()) > 0:
				idleSince = time.Now()
			case time.Since(idleSince) < longestIdleTime:
			case len(o.agenda) == 0:
				isOver = true
			default:
				o.skipped += o.agenda[0].at - o.now()
			}
		})
	}
}

// now returns the time of the day. Like all methods that neither block nor come from another part of the world, it needs
// the lock.
func (o *office) now() time.Duration { return o.world.elapsed() + o.skipped }

// schedule lets a task begin after a delay. The task runs without the lock.
func (o *office) schedule(delay time.Duration, task func()) {
	o.agenda = append(o.agenda, appointment{o.now() + delay, task})
	slices.SortStableFunc(o.agenda, func(a, b appointment) int { return cmp.Compare(a.at, b.at) })
}

func (o *office) startTask(task func()) {
	o.busy++
	o.world.tasks.Go(func() {
		task()
		withLock(&o.mu, func() { o.busy-- })
	})
}

// unfinished returns the releases that are not over, by the names of their channels.
func (o *office) unfinished() (all []*record.Record) {
	for _, rec := range o.records {
		if !rec.State.Over() {
			all = append(all, rec)
		}
	}
	slices.SortFunc(all, func(a, b *record.Record) int { return cmp.Compare(a.Channel, b.Channel) })
	return all
}

// effectOf is the code of all services.
func (o *office) effectOf(c Call) Effect {
	o.mu.Lock()
	defer o.mu.Unlock()
	if c.Random >= failingPart || !o.fails(c.Service, c.Version) {
		return Effect{}
	}
	o.jobNamed(c.Version).lastFailure = time.Now()
	return Effect{Status: http.StatusInternalServerError, IsHarmful: true}
}

// fails reports whether a version of a service fails now.
func (o *office) fails(service, version string) bool {
	job := o.jobNamed(version)
	return job != nil && job.isFailing && job.Services[0] == service
}

// deploy is the system behind deploy.url. It restarts the services side by side.
func (o *office) deploy(ctx context.Context, d *record.Deployment) error {
	w := o.world
	var stopping []*process
	withLock(&o.mu, func() {
		o.checkDeployment(ctx.Value(commandKey{}), d)
		for _, service := range d.Services {
			version := d.Versions[service]
			stopping = append(stopping, w.install(group{service, d.Color}, version, nil)...)
			if w.fleet.installedOn(group{service, d.Color.Other()}) == version {
				o.inForce[service] = version
			}
		}
	})
	awaitExits(ctx, stopping)
	return context.Cause(ctx)
}

// onPublish follows the releases of all channels. Nacos calls it under its lock.
func (o *office) onPublish(dataID, content string) {
	channel, isRelease := strings.CutPrefix(dataID, catalog.Release)
	if !isRelease {
		return
	}
	rec, err := record.Parse(channel, content)
	if o.world.judge.checkSetup(err); err != nil {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	before := cmp.Or(o.records[channel], &record.Record{State: record.State{Status: record.Completed}})
	o.records[channel] = rec
	for _, c := range rec.Log {
		if c.Revision > before.Revision {
			o.world.logf("RELEASE %s %s: %v", channel, rec.Release(), c)
			o.onChange(rec, c, !before.State.Over())
		}
	}
}

// finish judges the evening, and returns the result.
func (o *office) finish() (r DayResult) {
	w := o.world
	withLock(&o.mu, func() {
		o.checkEvening()
		r.Versions = map[string]string{}
		for _, service := range o.services() {
			r.Versions[service] = w.fleet.installedOn(group{service, sdk.Blue})
		}
		for _, job := range o.jobs {
			r.Jobs = append(r.Jobs, job.result)
		}
	})
	all := w.judge.findings()
	r.Broken, r.Journal = all.Broken, all.Journal
	return r
}
