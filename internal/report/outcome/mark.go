package outcome

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
)

// MarkKind says what a [Mark] counts. The numbers are part of the report's format.
type MarkKind uint8

// The kinds without a name.
const (
	Ended       MarkKind = iota // all requests
	Failed                      // the failed ones
	Timed                       // those with a duration
	BinSum                      // the sum of their [Bin]s, which gives the geometric mean
	BecameLate                  // those that have counted in [Operation.Late]
	RetryFailed                 // failed later attempts of messages; they are not part of Ended
)

// The kinds with a name. A request has at most one of the first four, with its status code as the name.
const (
	Answered   MarkKind = iota + RetryFailed + 1 // such as 200 or 302
	Rejected                                     // the server blames the caller, such as with 401
	Throttled                                    // the code depends on the load or the caller's patience, such as 429
	FailedWith                                   // such as 503
	Called                                       // an answered request has called this service
	Sent                                         // an answered request has sent to this topic
	Reported                                     // the request has reported this business outcome
	Missed                                       // and that was not ok
	FailedAs                                     // the cause of a failure, such as [Panic] or the class of an exception

	markKindCount
)

// Names of [FailedAs].
const (
	// Panic is the cause of a request whose handler has panicked.
	Panic = "panic"
	// otherCause stands for the causes beyond the limit of names.
	otherCause = "other"
)

// Mark is something that a request has done or has ended with.
type Mark struct {
	Kind MarkKind
	Name string
}

// maxNames limits the names of each kind in one process.
var maxNames = [markKindCount]int{Answered: 20, Rejected: 28, Throttled: 4, FailedWith: 20, Called: 80, Sent: 32, Reported: 32, Missed: 32, FailedAs: 32}

// maxMarks limits the marks of all kinds together, so that they fit into a [MarkSet].
const maxMarks = 64 * len(MarkSet{})

// MarkSet contains marks of one [Recorder]. The zero MarkSet is empty.
type MarkSet [4]uint64

// markTable numbers the marks that a process has seen.
type markTable struct {
	mu      sync.Mutex // held to add a mark
	current atomic.Pointer[markNumbers]
}

// markNumbers is immutable after it was published.
type markNumbers struct {
	byName [markKindCount]map[string]uint8
	marks  []Mark
}

// unnamedMarks have their kinds as their numbers.
var unnamedMarks = &markNumbers{marks: []Mark{{Kind: Ended}, {Kind: Failed}, {Kind: Timed}, {Kind: BinSum}, {Kind: BecameLate}, {Kind: RetryFailed}}}

func (t *markTable) load() *markNumbers {
	if n := t.current.Load(); n != nil {
		return n
	}
	return unnamedMarks
}

func (n *markNumbers) isFull(k MarkKind) bool {
	return len(n.byName[k]) >= maxNames[k] || len(n.marks) >= maxMarks
}

// causeMark returns the mark of a failure's cause. The last two names are kept for [Panic] and for all further
// causes, so that many known causes hide no new one.
func (n *markNumbers) causeMark(cause string) Mark {
	_, isKnown := n.byName[FailedAs][cause]
	hasRoom := len(n.byName[FailedAs]) < maxNames[FailedAs]-2
	if isKnown || hasRoom || cause == Panic {
		return Mark{FailedAs, cause}
	}
	return Mark{FailedAs, otherCause}
}

// AddMark adds a mark with a name to a set, unless the process has too many names of its kind. It
// allocates only for a new name.
func (r *Recorder) AddMark(set *MarkSet, m Mark) {
	known := r.marks.load()
	number, ok := known.byName[m.Kind][m.Name]
	if !ok && !known.isFull(m.Kind) {
		number, ok = r.marks.add(Mark{m.Kind, strings.Clone(m.Name)})
	}
	if ok {
		set[number/64] |= 1 << (number % 64)
	}
}

func (t *markTable) add(m Mark) (number uint8, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	next := *t.load()
	if number, ok = next.byName[m.Kind][m.Name]; ok || next.isFull(m.Kind) {
		return number, ok
	}
	number = uint8(len(next.marks))
	names := map[string]uint8{m.Name: number}
	maps.Copy(names, next.byName[m.Kind])
	next.byName[m.Kind], next.marks = names, append(slices.Clip(next.marks), m)
	t.current.Store(&next)
	return number, true
}

// ResultMark returns the mark of an HTTP status such as "404", or of a code of gRPC such as "NotFound".
// "" stands for a result without a code.
func ResultMark(code string, hasFailed bool) Mark {
	switch {
	case hasFailed && code == "":
		return Mark{FailedWith, "error"}
	case hasFailed:
		return Mark{FailedWith, code}
	}
	switch code {
	case "", "OK":
		return Mark{Answered, "OK"}
	case "206", "304": // the caller's cache decides these
		return Mark{Answered, "200"}
	case "429", "499", "ResourceExhausted", "Canceled":
		return Mark{Throttled, code}
	}
	if code[0] >= '1' && code[0] <= '3' {
		return Mark{Answered, code}
	}
	return Mark{Rejected, code}
}

// baseGroupTag is part of the names of operations that handle messages without a colour.
const baseGroupTag = " (base) "

// MessageOperation returns the name of the operation that handles a topic in a consumer group.
func MessageOperation(group, topic string, isBaseGroup bool) string {
	if isBaseGroup {
		return group + baseGroupTag + topic
	}
	return group + " " + topic
}

// InAnyGroup returns a result of [MessageOperation] in a form that is equal for a base group and its coloured groups.
func InAnyGroup(operation string) string { return strings.Replace(operation, baseGroupTag, " ", 1) }

// GroupOf returns the group in a result of [MessageOperation]. Earlier versions use it as the name.
func GroupOf(operation string) string {
	group, _, _ := strings.Cut(operation, " ")
	return group
}

// FollowsShare reports whether the share decides which colour gets the work of an operation.
func FollowsShare(k Kind, name string) bool {
	return k != Job && (k != Message || !strings.Contains(name, baseGroupTag))
}
