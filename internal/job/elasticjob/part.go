package elasticjob

import (
	"context"
	"errors"
	"fmt"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// colorFollower is the client of one colour. The Drainer controls the servers of this colour.
type colorFollower struct {
	drainer *Drainer
	client  *sdk.Client
	cancel  func() // ends the subscription
}

var _ sdk.Worker = (*colorFollower)(nil)

var (
	// errDuplicateColor reports that Follow was called with a second client of the same colour.
	errDuplicateColor = errors.New("the Drainer already has a client of this colour; pass one client for each colour")
	// errClosed reports that Follow was called on a closed Drainer.
	errClosed = errors.New("the Drainer is closed")
)

// Follow makes the servers of the client's colour follow the rules of the client, until the client
// is shut down. The servers then keep their state. Follow also adds the jobs to the client's agent
// report. The client represents all processes of its colour. Use one client for each colour, both
// of the same service.
func (d *Drainer) Follow(client *sdk.Client) error {
	id := client.Identity()
	if id.Color == sdk.Neutral {
		return fmt.Errorf("elasticjob: the client of service %s has no colour; pass a blue or a green client", id.Service)
	}
	f := &colorFollower{drainer: d, client: client}
	d.mu.Lock()
	if d.followers.Of(id.Color) != nil {
		d.mu.Unlock()
		return fmt.Errorf("elasticjob: follow the rules for colour %s: %w", id.Color, errDuplicateColor)
	}
	if other := d.followers.Of(id.Color.Other()); other != nil && other.client.Identity().Service != id.Service {
		d.mu.Unlock()
		return fmt.Errorf("elasticjob: the client belongs to service %s, but the %s client belongs to service %s; use the same service for both", id.Service, other.client.Identity().Color, other.client.Identity().Service)
	}
	d.followers = d.followers.With(id.Color, f)
	d.mu.Unlock()
	cancel := client.Subscribe(func(*sdk.Rules) { d.wakeReconcilers("") })
	d.mu.Lock()
	f.cancel = cancel
	d.mu.Unlock()
	if d.ctx.Err() != nil { // Close may have looked for the subscription before it was there
		d.unfollow(f)
		return fmt.Errorf("elasticjob: follow the rules of service %s: %w", id.Service, errClosed)
	}
	client.AddPart(sdk.KindJob, f)
	client.OnShutdown(sdk.StopClients, "elasticjob", func(context.Context) error { // after the last report
		d.unfollow(f)
		return nil
	})
	return nil
}

// unfollow stops controlling the servers of a colour.
func (d *Drainer) unfollow(f *colorFollower) {
	if f == nil {
		return
	}
	d.mu.Lock()
	cancel := f.cancel
	f.cancel = nil
	if c := f.client.Identity().Color; d.followers.Of(c) == f {
		d.followers = d.followers.With(c, nil)
	}
	d.mu.Unlock()
	if cancel != nil {
		cancel()
	}
}

// desiredStates returns the current requirements of the rules for both colours.
func (d *Drainer) desiredStates() (w sdk.PerColor[desiredState]) {
	d.mu.Lock()
	follows := d.followers
	d.mu.Unlock()
	for _, c := range sdk.Colors {
		if f := follows.Of(c); f != nil {
			w = w.With(c, f.desiredState())
		}
	}
	return w
}

// desiredState returns the requirements of the rules for the client's colour. Until rules have been read,
// Known is false and the servers keep their state.
func (f *colorFollower) desiredState() desiredState {
	rules, id := f.client.Rules(), f.client.Identity()
	if o := rules.Origin(); o != sdk.FromSource && o != sdk.FromFile {
		return desiredState{}
	}
	w := desiredState{Known: true, Closed: rules.StageOf(id.Service, id.Color) < sdk.Full}
	if ch := rules.ActiveChannel(id.Service); ch != nil {
		w.Revision = ch.Revision
	}
	return w
}

// Behind implements [sdk.Part].
func (f *colorFollower) Behind(ch *sdk.Channel) (blind []sdk.Blocker) {
	id := f.client.Identity()
	if !ch.Has(id.Service) {
		return nil
	}
	d, now := f.drainer, f.desiredState()
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.hasListedJobs || d.isUnreachable || d.err != nil {
		return []sdk.Blocker{wiretext.ElasticJobTreeNotLoaded.New()}
	}
	for _, name := range sortedKeys(d.reconcilers) {
		k := d.reconcilers[name]
		if !k.hasChecked || k.desired.Of(id.Color) != now {
			blind = append(blind, wiretext.JobPending.New(name))
			continue
		}
		for _, text := range k.lastEvaluation.Blockers.Of(id.Color) {
			blind = append(blind, message.Text("job: "+name+": "+text))
		}
	}
	return blind
}

// Work implements [sdk.Worker].
func (f *colorFollower) Work(*sdk.Channel) (all []sdk.Work) {
	color, d := f.client.Identity().Color, f.drainer
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.hasListedJobs {
		return []sdk.Work{{Name: d.cfg.Namespace}}
	}
	lost := d.isUnreachable || d.err != nil
	for _, name := range sortedKeys(d.reconcilers) {
		k := d.reconcilers[name]
		st := k.lastEvaluation.Status.Of(color)
		all = append(all, sdk.Work{
			Name: name, Drained: st.State == Drained && !lost, Running: int64(st.Running), Pending: int64(st.failoverCount),
			Starts: st.Starts, Revision: k.desired.Of(color).Revision, State: st.State.String(),
		})
	}
	if n := d.deletedJobRunCounts.Of(color); n > 0 { // so that the sum of the starts never decreases
		all = append(all, sdk.Work{Name: "deleted jobs", Drained: true, Starts: n, Revision: f.desiredState().Revision})
	}
	return all
}

// Status returns the last known status of all jobs.
func (d *Drainer) Status() Status {
	d.mu.Lock()
	defer d.mu.Unlock()
	s := Status{Err: d.err}
	if d.isUnreachable {
		s.Err = errors.Join(fmt.Errorf("ZooKeeper at %v is unreachable", d.cfg.Servers), d.err)
	}
	for _, name := range sortedKeys(d.reconcilers) {
		k := d.reconcilers[name]
		for _, c := range sdk.Colors {
			if d.followers.Of(c) == nil {
				continue
			}
			st := k.lastEvaluation.Status.Of(c)
			st.Job, st.Color = name, c
			if !k.hasChecked || s.Err != nil {
				st.State = Unknown
			}
			s.Jobs = append(s.Jobs, st)
		}
	}
	return s
}
