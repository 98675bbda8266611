package nacoswire

import "time"

// After a silence of defaultIdleTimeout, the server sends a request to the client. If the client sends
// nothing within defaultProbeTimeout, it is removed. A working client sends a health check every five
// seconds.
const (
	defaultIdleTimeout  = 20 * time.Second
	defaultProbeTimeout = 5 * time.Second
)

// ejectIdleClients removes clients that no longer answer although their transport is open, such as suspended
// processes.
func (s *Server) ejectIdleClients() {
	defer s.goroutines.Done()
	tick := time.NewTicker(max(s.opts.IdleTimeout/10, time.Millisecond))
	defer tick.Stop()
	for {
		select {
		case <-s.ctx.Done():
			return
		case <-tick.C:
		}
		for _, c := range s.connections() {
			s.ejectIfSilent(c, time.Now())
		}
	}
}

func (s *Server) ejectIfSilent(c *conn, now time.Time) {
	if !c.isReady() || now.Sub(c.lastActive()) < s.opts.IdleTimeout {
		c.probeSentNanos.Store(0)
		return
	}
	asked := c.probeSentNanos.Load()
	switch {
	case asked == 0:
		p, err := encodePayload("ClientDetectionRequest", map[string]string{"module": "internal", "requestId": c.id})
		if err != nil {
			return
		}
		c.probeSentNanos.Store(now.UnixNano())
		c.enqueuePush(p)
	case now.Sub(time.Unix(0, asked)) > s.opts.ProbeTimeout:
		s.opts.Logger.Warn("removed a client that sent no heartbeats", "connection", c.id)
		s.closeConn(c)
	}
}
