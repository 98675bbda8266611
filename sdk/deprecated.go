package sdk

import "sync/atomic"

// Messenger is a [Part] that sends or consumes messages.
//
// Deprecated: implement [SectionPart] and return [Messages].
type Messenger interface {
	Part
	// Messages returns the part's contribution to [Messages]; the client merges the answers of
	// all parts. The rules for Behind also apply here. The part calls [Client.Recheck] when the
	// result changes.
	Messages() Messages
}

// Liner is a [Part] that follows version sets.
//
// Deprecated: implement [SectionPart] and return a [LineReport].
type Liner interface {
	Part
	// Lines returns one entry for each series of version sets. It may be called by several
	// goroutines, must not block, and must not call the Client. The part calls [Client.Recheck]
	// when it follows another revision, and when the last unit of a closed set ends.
	Lines() []LineReport
}

// legacyPart provides the sections of a part that is a [Messenger] or a [Liner].
type legacyPart struct {
	part     Part
	messages atomic.Pointer[Messages] // cached, because only the run loop may call a Messenger
}

func (p *legacyPart) refresh() {
	if m, ok := p.part.(Messenger); ok {
		p.messages.Store(new(m.Messages()))
	}
}

func (p *legacyPart) sections() (values []any) {
	if m := p.messages.Load(); m != nil {
		values = append(values, *m)
	}
	if l, ok := p.part.(Liner); ok {
		for _, line := range l.Lines() {
			values = append(values, line)
		}
	}
	return values
}
