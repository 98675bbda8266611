package job

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ErrNoJob reports that no process has run a job of that name yet.
var ErrNoJob = message.DeclareError("damage.no-job.v2", "no such job")

// Admin controls the jobs of a service from outside its processes. Its methods may be called
// concurrently.
type Admin struct {
	coordinator Coordinator
	service     string
}

// NewAdmin returns the Admin for the jobs of a service. It needs the coordinator that the processes
// of the service use.
func NewAdmin(c Coordinator, service string) *Admin { return &Admin{c, service} }

// Hold prevents new runs of a job until Release is called. Active runs continue. A second hold
// replaces the first.
func (a *Admin) Hold(ctx context.Context, job string, note Note) error {
	return a.updateAgreement(ctx, job, func(x *Agreement) { x.Hold = &note })
}

// Release ends a hold. The newest run that the hold prevented starts now, unless it is too late:
// see [WithStartingDeadline].
func (a *Admin) Release(ctx context.Context, job string) error {
	return a.updateAgreement(ctx, job, func(x *Agreement) { x.Hold = nil })
}

// Run requests one run of all shards now, in addition to the schedule. Its trigger time is note.At.
// The run waits while the job is paused or no colour is at stage full.
//
// If note.Lane is set, the shards run in that lane, on the processes that [Agreement.OwnersIn]
// returns. If several runs in lanes are requested, only the newest starts shards. This also works
// for a job that exists only in lanes.
func (a *Admin) Run(ctx context.Context, job string, note Note) error {
	if note.Lane == "" {
		return a.updateAgreement(ctx, job, func(x *Agreement) { x.Manual = &note })
	}
	members, err := a.coordinator.Members(ctx, DataID(a.service, job))
	if err != nil {
		return err
	}
	return a.updateAgreement(ctx, job, func(x *Agreement) {
		x.InLane = &note
		if !x.coversBaseline() {
			x.Definition = laneDefinition(note.Lane, members)
		}
	})
}

// laneDefinition returns the definition of the job in a lane, or that of any other member if the lane
// has none.
func laneDefinition(lane string, members []Member) (d Definition) {
	for _, m := range members {
		if is, ok := parseDefinition(m.Definition); ok && (d.Items == 0 || m.Lane == lane) {
			if d = is; m.Lane == lane {
				break
			}
		}
	}
	return d
}

// updateAgreement applies a change to the agreement. It retries when another writer changes the agreement at
// the same time.
func (a *Admin) updateAgreement(ctx context.Context, job string, change func(*Agreement)) error {
	id := DataID(a.service, job)
	for {
		text, now, err := a.loadAgreement(ctx, job)
		if errors.Is(err, ErrNoJob) {
			now = &Agreement{APIVersion: sdk.APIVersion, Service: a.service, Job: job}
		} else if err != nil {
			return err
		}
		if change(now); now.Definition.Items == 0 {
			return err
		}
		now.Revision++
		next, err := now.Document()
		if err != nil {
			return err
		}
		if err := a.coordinator.Publish(ctx, id, next, text); !errors.Is(err, sdk.ErrConflict) {
			return err
		}
	}
}

func (a *Admin) loadAgreement(ctx context.Context, job string) (string, *Agreement, error) {
	id := DataID(a.service, job)
	text, err := a.coordinator.Load(ctx, id)
	if err != nil {
		return "", nil, err
	}
	x, err := ParseAgreement(text)
	if err != nil {
		return "", nil, message.AboutDocument.NewError(id, err)
	}
	if x == nil {
		return "", nil, textAboutJob.NewError(a.service, job, ErrNoJob)
	}
	return text, x, nil
}

// Overview is the state of a job in all processes.
type Overview struct {
	Agreement *Agreement
	Members   []Member
	Items     []ItemStatus
}

// ItemStatus is the state of a shard.
type ItemStatus struct {
	Number int
	Owner  string // [Member].ID of the process that runs the shard next; "" if there is none
	Claim  Claim  // claim of the newest run; its Token is 0 before the first run
	Err    error  // why the claim could not be read
}

// Job returns the state of a job. It sends one request for each shard.
func (a *Admin) Job(ctx context.Context, job string) (*Overview, error) {
	_, x, err := a.loadAgreement(ctx, job)
	if err != nil {
		return nil, err
	}
	members, err := a.coordinator.Members(ctx, DataID(a.service, job))
	if err != nil {
		return nil, err
	}
	o := &Overview{Agreement: x, Members: members, Items: make([]ItemStatus, x.Definition.Items)}
	var reads errgroup.Group
	reads.SetLimit(maxConcurrentClaims)
	for i := range o.Items {
		reads.Go(func() error {
			o.Items[i] = a.readShard(ctx, job, i)
			return nil
		})
	}
	_ = reads.Wait() // each shard has its own error
	for i, owner := range x.Owners {
		o.Items[i].Owner = owner
	}
	return o, nil
}

func (a *Admin) readShard(ctx context.Context, job string, number int) ItemStatus {
	s := ItemStatus{Number: number}
	text, err := a.coordinator.Load(ctx, ItemDataID(a.service, job, number))
	if err == nil {
		s.Claim, err = parseClaim(text)
	}
	s.Err = err
	return s
}

// NoteOf returns a note with the current time.
func NoteOf(by, reason string) Note { return Note{At: time.Now(), By: by, Reason: reason} }
