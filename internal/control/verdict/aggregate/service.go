package aggregate

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Service contains the counts of one service.
type Service struct {
	Name           string
	IsInChannel    bool
	IsOnBothColors bool              // the release neither adds nor removes it
	IsChanged      bool              // the release changes its code or its configuration
	IsUntouched    bool              // it is in the channel, and neither it nor one of its Callees is changed
	IsBystander    bool              // no chain of calls or messages connects it with a changed service
	IsExternal     bool              // it has no SDK, so its calls are only assumed
	Processes      sdk.PerColor[int] // 0 outside the channel
	Callees        map[string]bool   // the services of the channel that it calls, also through others
	Keys           []counts.Key      // the subjects with intervals, sorted
	// Events has the subjects with intervals whose kinds are events, sorted; see [outcome.Kind.IsEvent]. They are not
	// part of Keys, because their requests are among those of other subjects.
	Events []counts.Key
	Totals

	witnesses   sdk.PerColor[int] // the part of Processes that names its calls
	lacksCounts bool              // a process reports no intervals
	scope       outcome.Scope     // the kinds that all its processes count; only one colour would have the others
}

// IsCounted reports whether both colours have processes, and all of them count their requests.
func (s *Service) IsCounted() bool {
	return !s.lacksCounts && min(s.Processes.Blue, s.Processes.Green) > 0
}

// LacksOldTotals reports whether the service has old code, but no totals of it.
func (s *Service) LacksOldTotals() bool { return s.IsOnBothColors && s.Old.Processes == 0 }

// KeysOf returns the subjects of some kinds.
func (s *Service) KeysOf(kinds ...outcome.Kind) []counts.Key {
	return slices.DeleteFunc(slices.Clone(s.Keys), func(k counts.Key) bool { return !slices.Contains(kinds, k.Kind) })
}

// BlamedEvents returns the part of Events that counts as failures.
func (s *Service) BlamedEvents() []counts.Key {
	return slices.DeleteFunc(slices.Clone(s.Events), func(k counts.Key) bool { return !k.Kind.IsBlamed() })
}

// Service returns a service, which has no counts if it is unknown.
func (f *Fleet) Service(name string) *Service {
	if s := f.byName[name]; s != nil {
		return s
	}
	return &Service{Name: name}
}

// Calls reports whether a service calls another one, also through others.
func (f *Fleet) Calls(caller, callee string) bool { return f.Service(caller).Callees[callee] }

// OldPerNewProcess returns the ratio of the processes that count a subject. Only witnesses name calls.
func (f *Fleet) OldPerNewProcess(k counts.Key) float64 {
	s := f.Service(k.Service)
	n := s.Processes
	if k.Operation != "" && !k.IsBackground() {
		n = s.witnesses
	}
	return float64(max(1, n.Of(f.New.Other()))) / float64(max(1, n.Of(f.New)))
}
