package outcome

import "slices"

// Kind says what a [Stream] counts.
type Kind uint8

// The kinds. Their numbers are part of the report's format. Each kind has a row in meanings.
const (
	// Call is a call that a service of the channel has served for a caller with the SDK. The name
	// is that of the method.
	Call Kind = iota
	// Entry is a whole request in the process that has decided its colour.
	Entry
	// Message is a message in a handler. The name is that of the base group.
	Message
	// Job is a run of a job's shard. The name is that of the job.
	Job
	// Attempt is one attempt of a call, as its caller has seen it. The name is that of the called
	// service. Attempts show a service that hangs or has crashed, and so reports nothing.
	Attempt
	// Log is a logged error. It always counts as failed.
	Log

	// The outer kinds count requests that middleware has ended, answers that came too late, and streams that have
	// failed after they were opened.
	outerCall
	outerEntry
	outerAttempt

	// The cut kinds count answers that the server could not send whole. They always count as failed.
	cutCall
	cutEntry
	cutAttempt

	// The next three kinds mark requests that another kind has counted too. They always count as failed.

	// Left is an [Entry] whose client has left before the answer began. It has no name.
	Left
	// Canceled is an [Attempt] that its caller has cancelled, and that counts against the called service.
	Canceled
	// Retracted is an [Attempt] that has counted as failed only because its caller has cancelled it.
	Retracted

	// The midway kinds count the cut answers that only a process with the scope [WithMidway] notices: a body without a
	// length that meets its write deadline, and one that is too long for HTTP/2. They also count the attempt of an entry
	// whose own answer is cut.
	midwayCall
	midwayEntry
	midwayAttempt

	// Saved is a failed [Attempt] after which another attempt of its request has succeeded in the same service. It always
	// counts as failed.
	Saved

	kindCount
)

// meanings says how each kind enters a sum. The brake, the verdict, the baseline, the search for a cause and the panel
// all add up counts by this table.
var meanings = [kindCount]meaning{
	Call:    {work: Call, role: requests},
	Entry:   {work: Entry, role: requests},
	Message: {work: Message, role: requests},
	Job:     {work: Job, role: requests},
	Attempt: {work: Attempt, role: requests},
	Log:     {work: Log, role: requests},

	outerCall:    {work: Call, role: requests, scope: WithOuter},
	outerEntry:   {work: Entry, role: requests, scope: WithOuter},
	outerAttempt: {work: Attempt, role: requests, scope: WithOuter},

	cutCall:    {work: Call, role: cutAnswers, scope: WithDelivery},
	cutEntry:   {work: Entry, role: cutAnswers, scope: WithDelivery},
	cutAttempt: {work: Attempt, role: cutAnswers, scope: WithDelivery},

	Left:      {work: Entry, role: events, scope: WithDelivery, measure: Leaving},
	Canceled:  {work: Attempt, role: blamedEvents, scope: WithDelivery, measure: CanceledMeasure},
	Retracted: {work: Attempt, role: retractions, scope: WithDelivery},

	midwayCall:    {work: Call, role: cutAnswers, scope: WithMidway},
	midwayEntry:   {work: Entry, role: cutAnswers, scope: WithMidway},
	midwayAttempt: {work: Attempt, role: cutAnswers, scope: WithMidway},

	Saved: {work: Attempt, role: excuses},
}

type meaning struct {
	work    Kind // see [Kind.Among]
	role    role
	scope   Scope  // the smallest one with the kind
	measure string // see [Kind.Measure]
}

// role says what the counts of a kind add to the sum of its work.
type role uint8

const (
	// The role requests adds requests with their results.
	requests role = iota + 1
	// The role cutAnswers adds failed requests. In a smaller scope they are successes.
	cutAnswers
	// The role retractions takes back failures that another kind has added.
	retractions
	// The role events adds nothing, because another kind has counted the requests. The verdict tests events separately.
	events
	// The role blamedEvents is like events, but adds a failure for each event.
	blamedEvents
	// The role excuses marks failures that users have not met. Only the baseline takes them back; the brake and the verdict
	// ignore them. So a process that does not count them compares fairly with one that does.
	excuses
)

// Scope is a set of kinds. Each scope includes the smaller ones, and the zero Scope has the six basic kinds. Both sides
// of a comparison must have the same scope, or one of them would seem to fail more often.
type Scope uint8

// The scopes. Their numbers are part of the report's format. Kinds that a released version does not count get a new one.
const (
	WithOuter    Scope = iota + 1
	WithDelivery       // all supported versions of the SDK count it
	WithMidway

	// FullScope has all kinds.
	FullScope = WithMidway
)

// Has reports whether the scope has a kind.
func (s Scope) Has(k Kind) bool { return k.meaning().scope <= s }

// meaning has no role for the kind of a later version.
func (k Kind) meaning() meaning {
	if k >= kindCount {
		return meaning{work: k}
	}
	return meanings[k]
}

// Among returns the work among whose requests k counts: a [Call], an [Entry], a [Message], a [Job], an [Attempt] or a [Log].
func (k Kind) Among() Kind { return k.meaning().work }

// HasRequests reports whether k counts requests of its own. The other kinds mark requests that are counted already.
func (k Kind) HasRequests() bool { return k.meaning().role == requests || k.IsCut() }

// Base is [Kind.Among] for a kind with requests of its own. It returns other kinds as they are.
func (k Kind) Base() Kind {
	if k.HasRequests() {
		return k.Among()
	}
	return k
}

// IsCut reports whether k counts answers that the server could not send whole.
func (k Kind) IsCut() bool { return k.meaning().role == cutAnswers }

// IsEvent reports whether the verdict tests k separately from the failures of its work, so that neither hides the other.
func (k Kind) IsEvent() bool { return k.meaning().role == events || k.IsBlamed() }

// IsBlamed reports whether k counts events that are failures in the sum of their work.
func (k Kind) IsBlamed() bool { return k.meaning().role == blamedEvents }

// HasEffect reports whether k changes the sum of its work.
func (k Kind) HasEffect() bool { return k.meaning().role != events && k.meaning().role != excuses }

// Measure returns the name of an event's test in the verdict, or "" for other kinds.
func (k Kind) Measure() string { return k.meaning().measure }

// IsBlamedMeasure reports whether a name is the [Kind.Measure] of events that count as failures.
func IsBlamedMeasure(name string) bool {
	return slices.ContainsFunc(meanings[:], func(m meaning) bool { return m.role == blamedEvents && m.measure == name })
}

// Effect returns what counts of k add to the sum of its work in a scope. The number of failures may be negative, so
// the sum needs [Counts.Clamp]. The result may share memory with c.
func (k Kind) Effect(c Counts, scope Scope) Counts {
	switch m := k.meaning(); {
	case m.scope > scope && m.role == cutAnswers:
		c.Failed = 0
		return c
	case m.scope > scope:
		return Counts{}
	case m.role == requests, m.role == cutAnswers:
		return c
	case m.role == retractions:
		return Counts{Failed: -c.Failed}
	case m.role == blamedEvents:
		return Counts{Failed: c.Failed}
	}
	return Counts{}
}

// Effect returns the intervals with their [Kind.Effect] in the full scope, or nil if the kind has none. The caller
// must not change them.
func (s *Stream) Effect() []Interval {
	switch {
	case s.Kind.HasRequests():
		return s.Intervals
	case !s.Kind.HasEffect():
		return nil
	}
	all := make([]Interval, len(s.Intervals))
	for i, in := range s.Intervals {
		all[i] = Interval{in.From, in.To, s.Kind.Effect(in.Counts, FullScope)}
	}
	return all
}

// Clamp keeps the failures between 0 and all requests. An attempt and its correction may count in successive slots.
func (c *Counts) Clamp() { c.Failed = min(max(c.Failed, 0), c.Ended) }

// Outer returns the kind that counts the outer results of a [Call], an [Entry] or an [Attempt]. It returns
// other kinds as they are.
func (k Kind) Outer() Kind {
	switch k {
	case Call:
		return outerCall
	case Entry:
		return outerEntry
	case Attempt:
		return outerAttempt
	}
	return k
}

// Cut is like [Kind.Outer] for answers that the server could not send whole.
func (k Kind) Cut() Kind {
	switch k.Base() {
	case Call:
		return cutCall
	case Entry:
		return cutEntry
	case Attempt:
		return cutAttempt
	}
	return k
}

// Midway is like [Kind.Cut] for the answers that only a process with the scope [WithMidway] takes for cut.
func (k Kind) Midway() Kind {
	switch k.Base() {
	case Call:
		return midwayCall
	case Entry:
		return midwayEntry
	case Attempt:
		return midwayAttempt
	}
	return k
}
