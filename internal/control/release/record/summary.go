package record

import (
	"cmp"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// ResultReplaced is the [Summary.Result] of a release that another one has replaced.
const ResultReplaced = "replaced"

// Summary is one line in a list of releases.
type Summary struct {
	Channel string `yaml:"-" json:"channel"`
	Release string `yaml:"release" json:"release"`
	Stage   string `yaml:"stage,omitempty" json:"stage,omitempty"`
	// Result is [State.StatusText], or "replaced".
	Result string    `yaml:"result" json:"result"`
	By     string    `yaml:"by" json:"by"` // the operator that has begun it
	Began  time.Time `yaml:"began" json:"began"`
	Ended  time.Time `yaml:"ended,omitempty" json:"ended,omitzero"` // zero: it has not ended
	// Why is the reason for the last abort or rollback. Without one, it is the note of the plan.
	Why message.Message `yaml:"why,omitempty" json:"why,omitzero"`
	// Status is that of a release that has not ended; otherwise "".
	Status Status `yaml:"status,omitempty" json:"status,omitempty"`

	Details `yaml:"details,flow,omitempty"`
}

// Details has the parts of a [Summary] that a stored list may lack. It is zero if they are unknown.
type Details struct {
	// Services has the services whose code or configuration the release changes, sorted by name.
	Services []ReleasedService `yaml:"services,omitempty" json:"services,omitempty"`
	// EndedBy is the last operator that has aborted, rolled back or replaced the release; "" if none has.
	EndedBy string `yaml:"endedBy,omitempty" json:"endedBy,omitempty"`
	// Completed is when a release was completed that has been rolled back since; otherwise it is zero.
	Completed time.Time `yaml:"completed,omitempty" json:"completed,omitzero"`
	// Requests is the estimated number of requests during the release, and Failed that of the failed ones.
	// Requests is 0 if the runner has counted none.
	Requests int64 `yaml:"requests,omitempty" json:"requests"`
	Failed   int64 `yaml:"failed,omitempty" json:"failed"`
	// Foreign is the part of Failed that releases of other channels have caused; zero if the counts show none.
	Foreign baseline.Foreign `yaml:"foreign,omitempty" json:"foreign,omitzero"`
}

// IsZero reports whether no detail is known.
func (d Details) IsZero() bool { return len(d.Services) == 0 && d.EndedBy == "" && d.Requests == 0 }

// ReleasedService is a service that a release changes.
type ReleasedService struct {
	Name string `yaml:"name" json:"name"`
	// From is the version before the release, and To the wanted one. Each is "" if it is unknown or there is none.
	From      string `yaml:"from,omitempty" json:"from,omitempty"`
	To        string `yaml:"to,omitempty" json:"to,omitempty"`
	IsNew     bool   `yaml:"new,omitempty" json:"new,omitempty"`
	IsRemoved bool   `yaml:"removed,omitempty" json:"removed,omitempty"`
}

// String returns the name and the versions, such as "order 2.3 → 2.4". A "-" stands for an absent service, and a
// "?" for an unknown version. The text has no words, so it suits each language.
func (s ReleasedService) String() string {
	from, to := cmp.Or(s.From, "?"), cmp.Or(s.To, "?")
	if s.IsNew {
		from = "-"
	}
	if s.IsRemoved {
		to = "-"
	}
	switch {
	case from != to:
		return s.Name + " " + from + " → " + to
	case s.To == "":
		return s.Name
	}
	return s.Name + " " + to
}

// Brings reports whether the release changes the service to a known version.
func (s ReleasedService) Brings(version string) bool {
	return version != "" && s.To == version && s.From != version
}

// Service returns the entry of a service; zero if the release does not change it.
func (d Details) Service(name string) ReleasedService {
	if i := slices.IndexFunc(d.Services, func(s ReleasedService) bool { return s.Name == name }); i >= 0 {
		return d.Services[i]
	}
	return ReleasedService{}
}

// Changes reports whether the release changes the code or the configuration of a service.
func (d Details) Changes(service string) bool { return d.Service(service).Name != "" }

// IsTakenBack reports whether the release has ended with the old code.
func (s Summary) IsTakenBack() bool {
	return s.Result == string(GivenUp) || s.Result == textStatusRolledBack.English
}

// Summary returns the summary of the release.
func (r *Record) Summary() Summary {
	s := Summary{
		Channel: r.Channel, Release: r.Release(), Stage: r.Stage, Result: r.State.StatusText(), Began: r.StartTime(),
		Why:      message.Text(TruncateReason(r.ParsedPlan().Note)),
		Services: r.releasedServices(), Requests: r.watch.Tally.Ended, Failed: r.watch.Tally.Failed, Foreign: r.watch.Tally.Foreign,
	}
	if r.State.Over() {
		s.Ended = r.Since
	}
	wasGivenUp := false
	for _, c := range r.Log {
		if c.Status == Completed && r.State.Status != Completed {
			s.Completed = c.At
		}
		switch c.Input {
		case Begin:
			s.By = c.By
		case GateBad:
			s.Why = cmp.Or(c.Why, s.Why)
		case Abort, Rollback, Abandon:
			if !c.IsOwnRollback() {
				s.Why, s.EndedBy = cmp.Or(c.Why, s.Why), c.By
			}
		case GiveUp:
			s.EndedBy, wasGivenUp = c.By, true
		case Retry, AbortTooLate:
			if isForward := !c.IsRollback && c.Status != Aborting && !wasGivenUp; isForward {
				s.EndedBy = ""
			}
		case Replace:
			s.Result, s.Ended, s.EndedBy = ResultReplaced, c.At, c.By
		}
	}
	if s.Ended.IsZero() {
		s.Status = r.State.Status
	}
	return s
}

// ChangedServices returns the services whose code or configuration the release changes, sorted.
func (r *Record) ChangedServices() []string {
	return selectServices(r.KnownServices(), r.ChangesService)
}

// HasLeftCompletion reports whether a rollback has begun after the release was completed.
func (r *Record) HasLeftCompletion() bool { return r.State.Status != Completed && r.wasCompleted() }

func (r *Record) releasedServices() (all []ReleasedService) {
	for _, name := range r.ChangedServices() {
		c := r.ChangeOf(name)
		all = append(all, ReleasedService{name, c.From, c.To, c.IsNew, c.IsRemoved})
	}
	return all
}

// IsSameRelease reports whether both summaries describe the same run of a release. Its name alone can repeat.
func (s Summary) IsSameRelease(other Summary) bool {
	return s.Release == other.Release && s.Began.Equal(other.Began)
}
