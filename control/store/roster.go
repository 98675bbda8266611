package store

import (
	"context"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// RosterPrefix + channel is the name of the document with the roster of the channel's release.
const RosterPrefix = roster.Prefix

// Roster lists the processes that have reported since the release of a channel began, except
// those that ended in good order. With it, a controller that starts later knows which processes
// disappeared before.
type Roster struct {
	APIVersion string `yaml:"apiVersion" json:"apiVersion"`
	Channel    string `yaml:"channel" json:"channel"`
	Revision   int64  `yaml:"revision" json:"revision"` // increases by 1 at each write
	Began      int64  `yaml:"began" json:"began"`       // revision of the channel at which the release began
	// Processes are grouped by service/colour. They include the processes of the channel and
	// those that may call it.
	Processes map[string][]Rostered `yaml:"processes" json:"processes"`
	Dead      []Death               `yaml:"dead,omitempty" json:"dead,omitempty"`
	// Unkept is the number of processes that did not fit into the document.
	Unkept int `yaml:"unkept,omitempty" json:"unkept,omitempty"`
}

// Rostered is one process of a [Roster].
type Rostered struct {
	Boot  string    `yaml:"boot" json:"boot"`
	Host  string    `yaml:"host,omitempty" json:"host,omitempty"`
	PID   int       `yaml:"pid,omitempty" json:"pid,omitempty"`
	Start time.Time `yaml:"start,omitempty" json:"start,omitzero"`
	// Excused means that the process may disappear, because it was certified as drained.
	Excused bool `yaml:"excused,omitempty" json:"excused,omitempty"`
}

// MarshalYAML writes a process on one line.
func (p Rostered) MarshalYAML() (any, error) { return roster.Process(p).MarshalYAML() }

// Death records that a process which disappeared does not run any more. The statement comes from
// an operator, or from an option such as [WithAlive].
type Death struct {
	Boot   string    `yaml:"boot" json:"boot"`
	By     string    `yaml:"by" json:"by"`
	At     time.Time `yaml:"at" json:"at"`
	Reason string    `yaml:"reason" json:"reason"`
}

// Validate returns all errors in the roster. [sdk.ReadStrict] calls it.
func (d *Roster) Validate() error {
	stored := roster.Document{APIVersion: d.APIVersion, Channel: d.Channel, Revision: d.Revision, Began: d.Began, Processes: map[string][]roster.Process{}}
	for key, list := range d.Processes {
		stored.Processes[key] = convert(list, func(p Rostered) roster.Process { return roster.Process(p) })
	}
	stored.Dead = convert(d.Dead, func(d Death) roster.Death { return roster.Death(d) })
	return stored.Validate()
}

// convert converts the elements of a list between their internal and their public type.
func convert[From, To any](list []From, f func(From) To) (out []To) {
	for _, v := range list {
		out = append(out, f(v))
	}
	return out
}

func publicDeath(d roster.Death) Death { return Death(d) }

// Roster returns the stored roster of the channel's release. It returns nil if there is none or
// the release has ended.
func (s *Store) Roster(ctx context.Context, channel string) (*Roster, error) {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return nil, err
	}
	d, err := roster.Load(ctx, s.documents(), doc.Channel)
	if d == nil {
		return nil, err
	}
	public := &Roster{d.APIVersion, d.Channel, d.Revision, d.Began, map[string][]Rostered{}, convert(d.Dead, publicDeath), d.Unkept}
	for key, list := range d.Processes {
		public.Processes[key] = convert(list, func(p roster.Process) Rostered { return Rostered(p) })
	}
	return public, nil
}

// currentRoster returns the stored roster, updated with the reports. It is for callers that only
// read: no operation shares it.
func (s *Store) currentRoster(ctx context.Context, doc Doc, reports []sdk.Report) *roster.Roster {
	stored, err := roster.Load(ctx, s.documents(), doc.Channel)
	if err != nil {
		s.emit(Warned{doc.Name, err.Error()})
	}
	ro := roster.New()
	ro.Adopt(stored)
	ro.Observe(time.Now(), reports)
	ro.MarkLeaving(s.shared.goodbyes.Read(ctx, s.backend, ro.Unexplained(reports)))
	ro.ExcuseDeclaredDead(s.cfg.dead)
	return ro
}

// saveRoster stores the roster. An error must stop only the start of a release and
// [Store.DeclareDead]; other operations call trySaveRoster.
func (r *operation) saveRoster(ctx context.Context, now bool) error {
	return r.roster.Save(ctx, r.documents(), r.doc.Channel, now, func(text string) { r.emit(Warned{r.doc.Name, text}) })
}

// trySaveRoster stores the roster like saveRoster, but emits an event instead of returning an
// error.
func (r *operation) trySaveRoster(ctx context.Context, now bool) {
	err := r.saveRoster(ctx, now)
	if warned := r.roster.SaveFailed.Swap(err != nil); err != nil && !warned && ctx.Err() == nil {
		r.emit(Warned{r.doc.Name, err.Error()})
	}
}
