package decision

import (
	"cmp"
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Situation is what the controller knows about a channel.
type Situation struct {
	Templates Code               // the versions of the valid templates
	Invalid   []string           // the services whose templates cannot be used
	Colors    sdk.PerColor[Code] // the code of the colours' Deployments
	Down      []string           // the services that neither colour serves
	Faulty    []string           // the services for which the step of the last release has failed
	Last      *Progress          // nil: the last release is not the controller's
	Memory    Memory
	// IsChangingMembers means that the adoption or the return of a Deployment has not ended.
	IsChangingMembers bool
}

// Service is what the controller knows about one service. A version is "" if the service is absent.
type Service struct {
	Name  string
	State v1alpha1.ServiceState
	History
	// Rejection is set if the wanted version was taken back.
	Rejection *v1alpha1.RejectedChange

	// target is the version that a release must deploy: Wanted, or the kept version if isReturning is set.
	target string
	// isReturning means that a rejected version still runs, and that the template has no other version to release.
	isReturning bool

	// IsMember means that the running release changes the service.
	IsMember bool
	// isInRelease means that the running release deploys the target, and is not taken back.
	isInRelease bool
	// isWithdrawn means that the running release deploys another version than the target.
	isWithdrawn bool
	// isSplit means that the colours do not both have the running version, although no release is in progress.
	isSplit bool
	// isDown and isFaulty mean that the lists of [Situation] have the service.
	isDown, isFaulty bool
}

// History is what the controller remembers of one service.
type History struct {
	// Running is the last accepted version, and Previous the one before it.
	Running, Previous string
	// Interruptions counts the releases that the service has stopped since the last accepted one.
	Interruptions int32
	// Wanted is the version of the template. It equals Running if the template is invalid.
	Wanted string
	// Turn is the place of the wanted version in the order of changes, if its release has failed.
	Turn v1alpha1.Turn
}

func (h *History) endPostponement() {
	if h.Turn == v1alpha1.TurnLater {
		h.Turn = v1alpha1.TurnNext
	}
}

// advance returns the history with another running version. The version that a team has just left by a revert does
// not become the previous one: its return is new code again.
func (h History) advance(running string) History {
	switch {
	case running == h.Running:
	case running == h.Previous && running != "":
		h.Previous = ""
	default:
		h.Previous = h.Running
	}
	h.Running = running
	return h
}

// HasChange reports whether the service waits for a release.
func (s Service) HasChange() bool {
	return s.isReturning && !s.isInRelease || s.State == v1alpha1.ServiceWaiting && (s.Wanted != s.Running || s.isSplit)
}

// IsRevert reports whether the service must get its previous version.
func (s Service) IsRevert() bool { return s.Previous != "" && s.target == s.Previous }

// Table has one row for each service, sorted by name.
type Table []Service

// Table returns the state of each service.
func (s Situation) Table() (t Table) {
	names := slices.Concat(s.Invalid, s.Last.Members(), servicesOf(s.Templates, s.Colors.Blue, s.Colors.Green))
	rejected := s.Memory.RejectionsIn(s.Templates, s.Invalid)
	for _, c := range rejected { // a service whose removal is rejected may have neither a template nor a colour
		names = append(names, c.Service)
	}
	isAccepted := s.Last.IsRunning() && s.Last.isAccepted()
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		t = append(t, s.row(name, rejected, isAccepted))
	}
	return t
}

// row returns the row of a service. isAccepted means that a running release has passed its verification.
func (s Situation) row(name string, rejected Rejections, isAccepted bool) Service {
	last := s.Last
	row := Service{Name: name, IsMember: last.IsRunning() && last.changes(name), isFaulty: slices.Contains(s.Faulty, name)}
	if c, isRejected := rejected.Find(name); isRejected {
		row.Rejection = &c
	}
	row.History, row.isSplit = s.history(name, row.Rejection, isAccepted)
	isInvalid := slices.Contains(s.Invalid, name)
	if row.Wanted = s.Templates[name]; isInvalid {
		row.Wanted = row.Running
	}
	row.target, row.isReturning = s.Memory.targetOf(row)
	row.isInRelease = row.IsMember && !last.IsTakenBack() && row.target == last.New()[name]
	// The new code of a fix serves before it is accepted, but an abort would end that.
	row.isDown = slices.Contains(s.Down, name) || row.IsMember && !isAccepted && slices.Contains(last.Down, name)
	switch {
	case isInvalid:
		row.State = v1alpha1.ServiceInvalid
	case row.Rejection != nil:
		row.State = v1alpha1.ServiceRejected
	case row.isInRelease:
		row.State = v1alpha1.ServiceInRelease
	case row.IsMember, row.isSplit, row.Wanted != row.Running:
		row.State = v1alpha1.ServiceWaiting
	default:
		row.State = v1alpha1.ServiceCurrent
	}
	row.isWithdrawn = row.IsMember && row.target != last.New()[name]
	if row.Wanted != s.Memory.History[name].Wanted || row.target == row.Running {
		row.Turn = ""
	} else if row.isInRelease || last.isAccepted() {
		row.endPostponement()
	}
	return row
}

// history returns the remembered history of a service, with the version that runs now.
func (s Situation) history(name string, rejection *v1alpha1.RejectedChange, isAccepted bool) (h History, isSplit bool) {
	last := s.Last
	h, isKnown := s.Memory.History[name]
	if !isKnown && last != nil { // an earlier controller has stored no history
		h.Running = last.Old()[name]
	}
	if isAccepted {
		h.Interruptions = 0
		return h.advance(last.New()[name]), false
	}
	if last.IsRunning() {
		return h.advance(last.Old()[name]), false
	}
	h.Interruptions = 0
	blue, green := s.Colors.Blue[name], s.Colors.Green[name]
	switch {
	case blue == green:
		return h.advance(green), false
	case rejection != nil:
		return h.advance(rejection.KeptVersion), true
	}
	return h.advance(cmp.Or(green, blue)), true
}

// Find returns the row of a service.
func (t Table) Find(name string) (Service, bool) {
	if i := slices.IndexFunc(t, func(s Service) bool { return s.Name == name }); i >= 0 {
		return t[i], true
	}
	return Service{}, false
}

// Select returns the rows that meet a condition.
func (t Table) Select(isSelected func(Service) bool) Table {
	return slices.DeleteFunc(slices.Clone(t), func(s Service) bool { return !isSelected(s) })
}

func (t Table) hasRejectionOf(p *Progress) bool {
	return slices.ContainsFunc(t, func(s Service) bool { return s.Rejection != nil && s.Rejection.Release == p.Plan.Release })
}

// Names returns the names of the services.
func (t Table) Names() (names []string) {
	for _, s := range t {
		names = append(names, s.Name)
	}
	return names
}

// codeWith returns the running code with the targets of some services.
func (t Table) codeWith(changes Table) Code {
	code := Code{}
	for _, s := range t {
		code[s.Name] = s.Running
	}
	for _, s := range changes {
		code[s.Name] = s.target
	}
	maps.DeleteFunc(code, func(_, version string) bool { return version == "" })
	return code
}
