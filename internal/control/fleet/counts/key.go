package counts

import (
	"cmp"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// Key is a subject that processes count, such as the calls of one method.
type Key struct {
	Service   string
	Kind      outcome.Kind
	Operation string // "": all operations, or those without a name
}

// KeyOf returns the work that a process of a service describes with a stream, an operation or an example. Attempts
// describe the called service.
func KeyOf(reporter string, k outcome.Key) Key {
	work := k.Kind.Among()
	if work == outcome.Attempt {
		return Key{Service: k.Name, Kind: work}
	}
	return Key{reporter, work, k.Name}
}

// Compare orders keys by their services, kinds and operations.
func (k Key) Compare(o Key) int {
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
