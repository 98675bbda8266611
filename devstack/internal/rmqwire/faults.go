package rmqwire

import (
	"maps"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// Conn describes a connection to a broker or to the name server.
type Conn struct {
	// Broker is the name of the broker, or empty for a connection to the name server.
	Broker string
	// Addr is the client's address.
	Addr string
	// ClientID is the ID in the client's heartbeats. It is empty before the first heartbeat.
	ClientID string
	// Groups contains the consumer groups in which the client is a member, sorted.
	Groups []string
}

// Request is a request that is passed to a function of [Server.Control]. It must not be changed.
type Request struct {
	Code   int
	Conn   Conn
	Fields map[string]string
	Body   []byte
}

// Verdict is the decision of a function of [Server.Control].
type Verdict struct {
	// Refuse answers with Code and Remark and does not apply the request.
	Refuse bool
	Code   int
	Remark string
	// Cut closes the connection instead of answering. The request is not applied.
	Cut bool
}

type answerFault int

const (
	answerNow answerFault = iota
	loseAnswer
	closeInsteadOfAnswer
	answerLate
)

// anyRequestCode stands for all request codes.
const anyRequestCode = 0

// faults contains the faults that a test has requested, by request code.
type faults struct {
	mu                  sync.Mutex
	refusals            map[int]*refusal
	answersToLose       map[int]int
	disconnectsOnAnswer map[int]int
	answerDelays        map[int]time.Duration
	delayChanged        chan struct{} // closed when a stall changes, to wake waiting answers
	controlFuncs        map[int]func(Request) Verdict
	hiddenGroups        map[string]bool // hidden groups
}

type refusal struct {
	remainingRequests int // number of requests to refuse; negative: all
	answerCode        int
}

func newFaults() *faults {
	return &faults{
		refusals: map[int]*refusal{}, answersToLose: map[int]int{}, disconnectsOnAnswer: map[int]int{}, answerDelays: map[int]time.Duration{},
		delayChanged: make(chan struct{}), controlFuncs: map[int]func(Request) Verdict{}, hiddenGroups: map[string]bool{},
	}
}

// intercept returns the answer if a fault replaces the handler. cut reports whether to close the
// connection instead.
func (f *faults) intercept(c *remoting.Command, from func() Conn) (a *remoting.Command, cut bool) {
	if control := f.controlFunc(c.Code); control != nil {
		v := control(Request{Code: c.Code, Conn: from(), Fields: maps.Clone(c.Fields), Body: c.Body})
		if v.Cut {
			return nil, true
		}
		if v.Refuse {
			return errorAnswer(v.Code, "%s", v.Remark), false
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, code := range []int{c.Code, anyRequestCode} {
		if x := f.refusals[code]; x != nil && x.remainingRequests != 0 {
			x.remainingRequests = max(x.remainingRequests-1, -1)
			return errorAnswer(x.answerCode, "failure injected by the test"), false
		}
	}
	return nil, false
}

func (f *faults) controlFunc(code int) func(Request) Verdict {
	f.mu.Lock()
	defer f.mu.Unlock()
	if fn := f.controlFuncs[code]; fn != nil {
		return fn
	}
	return f.controlFuncs[anyRequestCode]
}

// nextAnswerFault returns the fault for an answer and updates its counter.
func (f *faults) nextAnswerFault(code int) answerFault {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case decrementFaultCount(f.answersToLose, code) || decrementFaultCount(f.answersToLose, anyRequestCode):
		return loseAnswer
	case decrementFaultCount(f.disconnectsOnAnswer, code) || decrementFaultCount(f.disconnectsOnAnswer, anyRequestCode):
		return closeInsteadOfAnswer
	case max(f.answerDelays[code], f.answerDelays[anyRequestCode]) > 0:
		return answerLate
	}
	return answerNow
}

// decrementFaultCount decrements a positive counter and reports whether the fault applies. A negative counter
// applies without limit.
func decrementFaultCount(counts map[int]int, code int) bool {
	n := counts[code]
	if n > 0 {
		counts[code]--
	}
	return n != 0
}

func (f *faults) answerDelay(code int) (d time.Duration, changed <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return max(f.answerDelays[code], f.answerDelays[anyRequestCode]), f.delayChanged
}

func (f *faults) isGroupHidden(group string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.hiddenGroups[group]
}

// RefuseRequests answers the next n requests with the given code (0: any) with an error code and
// does not apply them. A negative n refuses all requests until the next call with n = 0.
func (s *Server) RefuseRequests(code, n, answerCode int) {
	s.faults.mu.Lock()
	defer s.faults.mu.Unlock()
	s.faults.refusals[code] = &refusal{n, answerCode}
}

// LoseAnswers applies the next n requests with the given code (0: any) but does not answer them. A
// negative n applies until the next call with n = 0.
func (s *Server) LoseAnswers(code, n int) { s.faults.setCount(s.faults.answersToLose, code, n) }

// CutOnAnswer applies the next n requests with the given code (0: any) and closes the connection
// instead of answering.
func (s *Server) CutOnAnswer(code, n int) { s.faults.setCount(s.faults.disconnectsOnAnswer, code, n) }

func (f *faults) setCount(counts map[int]int, code, n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	counts[code] = n
}

// Stall delays the answers to requests with the given code (0: any). The requests themselves take
// effect at once. Zero ends the delay, also for answers that are already waiting.
func (s *Server) Stall(code int, d time.Duration) {
	f := s.faults
	f.mu.Lock()
	defer f.mu.Unlock()
	f.answerDelays[code] = d
	close(f.delayChanged)
	f.delayChanged = make(chan struct{})
}

// Control sets a function that the server calls before it handles a request with the given code. 0
// applies to all codes without their own function. A nil function removes the current one. fn may
// block, which delays only that connection.
func (s *Server) Control(code int, fn func(Request) Verdict) {
	s.faults.mu.Lock()
	defer s.faults.mu.Unlock()
	s.faults.controlFuncs[code] = fn
}

// HideGroup makes the brokers behave as if a group had never been created and could not be created,
// while on is true. Heartbeats for it are ignored, pulls are refused, and its members are removed.
func (s *Server) HideGroup(group string, on bool) {
	s.faults.mu.Lock()
	s.faults.hiddenGroups[group] = on
	s.faults.mu.Unlock()
	if on {
		for _, b := range s.brokers {
			b.removeAllMembers(group)
		}
	}
}
