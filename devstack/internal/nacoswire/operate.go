package nacoswire

import (
	"slices"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
)

// describeConn returns the complete description of a connection.
func (s *Server) describeConn(c *conn) Conn {
	d := c.describe()
	s.naming.addConnServices(c, &d)
	return d
}

// closeIfExcluded reports whether the client is excluded, and closes its connection if so. writing is the
// service that the client is about to write, or nil.
func (s *Server) closeIfExcluded(c *conn, writing *ServiceKey) bool {
	rules := s.faults.exclusions()
	if len(rules) == 0 {
		return false
	}
	d := s.describeConn(c)
	if writing != nil && !slices.Contains(d.Published, *writing) {
		d.Published = append(d.Published, *writing)
	}
	if !slices.ContainsFunc(rules, func(match func(Conn) bool) bool { return match(d) }) {
		return false
	}
	s.closeConn(c)
	return true
}

func (s *Server) closeConn(c *conn) {
	s.disconnect(c)
	s.grpcListener.closeConnections(c.remoteAddr)
}

// DropConnections closes all connections. Clients may reconnect at once.
func (s *Server) DropConnections() { s.closeAllConns() }

// DropClient closes the connections for which match returns true, and returns their number. Their
// clients may reconnect at once.
func (s *Server) DropClient(match func(Conn) bool) int {
	n := 0
	for _, c := range s.connections() {
		if match(s.describeConn(c)) {
			s.closeConn(c)
			n++
		}
	}
	return n
}

// ExcludeClient closes the connections for which match returns true. Until Readmit is called, the
// server also closes matching connections when they are set up or write.
func (s *Server) ExcludeClient(match func(Conn) bool) int {
	s.faults.addExclusion(match)
	return s.DropClient(match)
}

// Readmit ends all exclusions.
func (s *Server) Readmit() { s.faults.clearExclusions() }

// Refuse closes all connections and refuses new ones while on is true.
func (s *Server) Refuse(on bool) {
	s.lifecycleMu.Lock()
	defer s.lifecycleMu.Unlock()
	if s.ctx.Err() != nil {
		return
	}
	s.isRefusing = on
	s.setListenersRefusing(on)
	if on {
		s.closeAllConns()
	}
}

func (s *Server) setListenersRefusing(closed bool) {
	s.httpListener.setRefusing(closed)
	s.grpcListener.setRefusing(closed)
}

// Restart closes all connections, refuses new ones for the given time and then works again on the
// same ports. Registrations of clients are lost; configs, console edits and reference times are
// kept. It returns ErrClosed if the server is closed first.
func (s *Server) Restart(down time.Duration) error {
	s.lifecycleMu.Lock()
	defer s.lifecycleMu.Unlock()
	if s.ctx.Err() != nil {
		return errClosed
	}
	s.setListenersRefusing(true)
	s.closeAllConns()
	timer := time.NewTimer(down)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-s.ctx.Done():
		return errClosed
	}
	s.setListenersRefusing(s.isRefusing)
	return nil
}

// Stall delays the answers to a type of request. The requests themselves take effect at once. Zero
// ends the delay, also for answers that are already waiting.
func (s *Server) Stall(requestType string, d time.Duration) {
	s.faults.setResponseDelay(requestType, d)
}

// FailNext answers the next n requests of a type with an error and does not apply them.
func (s *Server) FailNext(requestType string, n int) { s.faults.setFailureCount(requestType, n) }

// LosePushes drops the next n pushes. A negative n drops all pushes until the next call with zero.
func (s *Server) LosePushes(n int) { s.faults.setPushesToLose(n) }

// HoldPushes holds back the pushes to the connections for which match returns true. The next call
// ends this, and the server then sends the newest state. A nil function holds back no pushes.
func (s *Server) HoldPushes(match func(Conn) bool) {
	s.faults.setPushDelayMatcher(match)
	for _, c := range s.connections() {
		c.wakeWriter.Notify()
	}
}

// Control sets the function that is called for requests of a type before the server handles them. A
// nil function removes it.
func (s *Server) Control(requestType string, fn ControlFunc) { s.faults.setControl(requestType, fn) }

// StepClock moves the server's clock forward, or back if d is negative.
func (s *Server) StepClock(d time.Duration) { s.clock.advance(d) }

// Config returns the content of a config. The result is false if the config does not exist.
func (s *Server) Config(k ConfigKey) (string, bool) {
	c, ok := s.configs.get(k)
	return c.Content, ok
}

// Publish stores a config.
func (s *Server) Publish(k ConfigKey, content string) error {
	return s.configs.publish(Config{Key: k, Content: content, Type: contentType("")}, "")
}

// RemoveConfig removes a config if it exists.
func (s *Server) RemoveConfig(k ConfigKey) { s.configs.remove(k) }

// Instances returns all instances of a service with their current values, including disabled ones.
func (s *Server) Instances(k ServiceKey) []model.Instance { return s.naming.instances(k) }

// Services returns the names of the services of a group that have an instance, sorted.
func (s *Server) Services(namespace, group string) []string {
	return s.naming.serviceNames(namespace, group)
}

// Subscribers returns the number of connections that watch a service.
func (s *Server) Subscribers(k ServiceKey) int { return s.naming.countSubscribers(k) }

// UpdateInstance edits an instance as the console does.
func (s *Server) UpdateInstance(k ServiceKey, ip string, port uint64, cluster string, o Overlay) error {
	return s.naming.editInstance(k, ip, port, cluster, o)
}

// Writes returns the received naming writes in the order of arrival.
func (s *Server) Writes() []Write { return s.journal.snapshot() }

// Visible returns the history of the instance lists that watchers of a service could see.
func (s *Server) Visible(k ServiceKey) []Visibility { return s.naming.visibilityHistory(k) }

// Clients returns the connections that have completed their setup.
func (s *Server) Clients() []Conn {
	var all []Conn
	for _, c := range s.connections() {
		if c.isReady() {
			all = append(all, s.describeConn(c))
		}
	}
	return all
}
