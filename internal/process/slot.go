package process

import "sync"

// Slot holds a part whose type this package must not import. One function of the part's package calls [Slot.Get], and
// all other code calls that function. The zero Slot is empty.
type Slot struct {
	once sync.Once
	part any
}

// Get returns the part. The first call creates it, and concurrent calls wait for that. create may use other slots.
func (s *Slot) Get[T any](create func() *T) *T {
	s.once.Do(func() { s.part = create() })
	return s.part.(*T)
}
