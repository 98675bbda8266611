package rmqwire

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// dispatch handles one request. It applies the faults first and then calls the handler.
func (s *Server) dispatch(c *conn, cmd *remoting.Command) {
	a, cut := s.faults.intercept(cmd, c.describe)
	switch {
	case cut:
		c.disconnect()
		return
	case a != nil:
		c.reply(cmd, a)
		return
	}
	h := c.listener.handlers[cmd.Code]
	if h == nil {
		what := remoting.RequestName(cmd.Code)
		s.opts.Logger.Warn("the development RocketMQ does not support this request type", "code", what)
		if s.opts.Unknown != nil {
			s.opts.Unknown(what)
		}
		c.reply(cmd, errorAnswer(remoting.CodeNotSupported, "request type %s is not supported by the development broker", what))
		return
	}
	if a := h(c, cmd); a != nil {
		c.reply(cmd, a)
	}
}

// describe returns the description of the connection.
func (c *conn) describe() Conn {
	if b := c.listener.broker; b != nil {
		return b.describeConn(c)
	}
	return Conn{Addr: c.addr()}
}

// reply implements [peer]. It applies the faults for answers.
func (c *conn) reply(request, a *remoting.Command) {
	if request.IsOneWay() {
		return
	}
	a.Opaque = request.Opaque
	s := c.listener.server
	switch s.faults.nextAnswerFault(request.Code) {
	case loseAnswer:
	case closeInsteadOfAnswer:
		s.goroutines.Go(c.disconnect) // in a goroutine: the caller may hold the broker's lock, which cut needs
	case answerLate:
		s.goroutines.Go(func() { s.sendDelayedAnswer(c, request.Code, a) })
	default:
		c.send(a)
	}
}

// sendDelayedAnswer sends an answer after its delay, or when the test ends the delay.
func (s *Server) sendDelayedAnswer(c *conn, code int, a *remoting.Command) {
	begin := time.Now()
	for {
		d, changed := s.faults.answerDelay(code)
		rest := d - time.Since(begin)
		if rest <= 0 {
			c.send(a)
			return
		}
		timer := time.NewTimer(rest)
		select {
		case <-timer.C:
		case <-changed:
		case <-c.closed:
			timer.Stop()
			return
		}
		timer.Stop()
	}
}
