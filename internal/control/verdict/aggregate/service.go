package aggregate

import (
	"cmp"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Key is a subject that processes count, such as the calls of one method.
type Key struct {
	Service   string
	Kind      outcome.Kind
	Operation string // "": all operations, or those without a name
}

func (k Key) compare(o Key) int {
	return cmp.Or(cmp.Compare(k.Service, o.Service), cmp.Compare(k.Kind, o.Kind), cmp.Compare(k.Operation, o.Operation))
}

// WithoutTopic returns the key of a message's consumer group, and other keys as they are.
func (k Key) WithoutTopic() Key {
	if k.Kind == outcome.Message {
		k.Operation = outcome.GroupOf(k.Operation)
	}
	return k
}

// IsBackground reports whether the subject is a consumer group or a job.
func (k Key) IsBackground() bool { return k.Kind == outcome.Message || k.Kind == outcome.Job }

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
	Keys           []Key             // the subjects with intervals, sorted
	// Leaving has the subjects of the kinds [outcome.Left] and [outcome.Canceled] with intervals, sorted. They are not
	// part of Keys, because their requests are among those of other subjects.
	Leaving []Key
	Totals

	witnesses   sdk.PerColor[int] // the part of Processes that names its calls
	lacksCounts bool              // a process reports no intervals
	lacksMidway bool              // a process has SDK 0.9.0, see [outcome.History.CountsMidway]
}

// IsCounted reports whether both colours have processes, and all of them count their requests.
func (s *Service) IsCounted() bool {
	return !s.lacksCounts && min(s.Processes.Blue, s.Processes.Green) > 0
}

// comparableKind returns the kind under which the counts of a process are added up. ok is false for a kind that
// not all processes count, because only one colour would have such requests.
func (s *Service) comparableKind(k outcome.Kind) (base outcome.Kind, ok bool) {
	return k.Base(), !k.IsMidway() || !s.lacksMidway
}

// LacksOldTotals reports whether the service has old code, but no totals of it.
func (s *Service) LacksOldTotals() bool { return s.IsOnBothColors && s.Old.Processes == 0 }

// KeysOf returns the subjects of some kinds.
func (s *Service) KeysOf(kinds ...outcome.Kind) []Key {
	return slices.DeleteFunc(slices.Clone(s.Keys), func(k Key) bool { return !slices.Contains(kinds, k.Kind) })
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
func (f *Fleet) OldPerNewProcess(k Key) float64 {
	s := f.Service(k.Service)
	n := s.Processes
	if k.Operation != "" && !k.IsBackground() {
		n = s.witnesses
	}
	return float64(max(1, n.Of(f.New.Other()))) / float64(max(1, n.Of(f.New)))
}
