package rocketmq

import (
	"time"

	"github.com/bluegreen-go/bluegreen/devstack/internal/rmqwire"
)

// Restart simulates a crash of the name server and the brokers. It closes all connections, keeps
// the server down for the given time, starts it on the same ports and returns. Topics, messages,
// offsets and groups are kept; members and queue locks are lost. Restart returns ErrClosed if the
// server is closed.
func (s *Server) Restart(down time.Duration) error { return s.impl.Restart(down) }

// Refuse closes all connections and refuses new ones while on is true.
func (s *Server) Refuse(on bool) { s.impl.Refuse(on) }

// Cut closes the connections to brokers for which match returns true, as if the clients were
// killed, and returns their number. The clients may reconnect at once.
func (s *Server) Cut(match func(Conn) bool) int {
	return s.impl.Cut(func(c rmqwire.Conn) bool { return match(Conn(c)) })
}

// RefuseRequests answers the next n requests of a type with an answer code such as [SystemError]
// and does not apply them. A negative n refuses all requests until the next call with zero.
func (s *Server) RefuseRequests(code Code, n, answerCode int) {
	s.impl.RefuseRequests(int(code), n, answerCode)
}

// LoseAnswers applies the next n requests of a type but does not answer them. A negative n applies
// until the next call with zero.
func (s *Server) LoseAnswers(code Code, n int) { s.impl.LoseAnswers(int(code), n) }

// CutOnAnswer applies the next n requests of a type and closes the connection instead of answering.
// A negative n applies until the next call with zero.
func (s *Server) CutOnAnswer(code Code, n int) { s.impl.CutOnAnswer(int(code), n) }

// Stall delays the answers to requests of a type. The requests themselves take effect at once. Zero
// ends the delay, also for answers that are already waiting.
func (s *Server) Stall(code Code, d time.Duration) { s.impl.Stall(int(code), d) }

// HideGroup makes the brokers behave as if the group had never been created, while on is true: its
// members are removed, heartbeats for it are ignored and pulls are refused. If on is false, the
// group is available again, with its offsets.
func (s *Server) HideGroup(group string, on bool) { s.impl.HideGroup(group, on) }

// Control sets a function that the server calls before it handles a request with the given code.
// [AnyRequest] applies to all codes without their own function. A nil function removes the current
// one. fn may block, which delays only that connection, and it may be called concurrently.
func (s *Server) Control(code Code, fn func(Request) Verdict) {
	if fn == nil {
		s.impl.Control(int(code), nil)
		return
	}
	s.impl.Control(int(code), func(r rmqwire.Request) rmqwire.Verdict {
		return rmqwire.Verdict(fn(Request{Code: Code(r.Code), Conn: Conn(r.Conn), Fields: r.Fields, Body: r.Body}))
	})
}
