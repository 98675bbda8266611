package elasticjob

import "github.com/bluegreen-go/bluegreen/sdk"

// want is the state that the rules require for a colour's jobs.
type want struct {
	Known    bool  // false if no client follows the colour, or no rules have been read
	Closed   bool  // the colour's servers must run nothing
	Revision int64 // revision of the service's active channel, 0 if there is none
}

// action is a kind of write to ZooKeeper.
type action int

const (
	disable action = iota
	enable         // also deletes the record
	forget         // deletes the record that this program has disabled a server
	reshard        // requests resharding
)

type write struct {
	do     action
	ip     string
	server server
	record record // zero if there is none yet
}

// gates returns the writes that bring the servers to the required state. held lists the servers
// that are not disabled, because no other server would run the job.
//
// Only servers with a live instance are disabled. An instance that joins enables its server anyway,
// and there may be thousands of servers from earlier deployments. A server that was disabled before
// is disabled again as soon as it is enabled, before its instance has joined.
func gates(cfg *Config, s *snapshot, wants sdk.PerColor[want]) (writes []write, held []string) {
	var closing []write
	for _, ip := range sorted(s.Servers) {
		srv := s.Servers[ip]
		rec, recorded := s.Records[ip]
		recorded = recorded && rec.Server == srv.Born
		w := write{ip: ip, server: srv, record: rec}
		switch wanted := wants.Of(cfg.ColorOf(ip)); {
		case !wanted.Known:
		case wanted.Closed && !srv.disabled() && (recorded || s.live(ip)):
			w.do = disable
			closing = append(closing, w)
		case !wanted.Closed && recorded && s.ours(ip):
			w.do = enable
			writes = append(writes, w)
		// Keep the record: an instance that joins will show whether this program has disabled the
		// server.
		case !wanted.Closed && recorded && srv.disabled() && !s.live(ip):
		case rec != (record{}) && (!recorded || !wanted.Closed):
			w.do = forget
			writes = append(writes, w)
		}
	}
	for _, ip := range sorted(s.Records) {
		if _, there := s.Servers[ip]; !there && wants.Of(cfg.ColorOf(ip)).Known {
			writes = append(writes, write{do: forget, ip: ip})
		}
	}
	if !cfg.DisableAll && !s.hasOtherServer(cfg, wants) {
		for _, w := range closing {
			held = append(held, w.ip)
		}
		return writes, held
	}
	return append(writes, closing...), nil
}

// ours reports whether a recorded server is disabled because of this program. An instance that has
// lost its session writes the same status again and then joins. If the status was written but no
// instance joins, an operator has written it. The result is also false if the configuration of the
// job makes new servers start disabled until an operator enables them.
func (s *snapshot) ours(ip string) bool {
	srv, rec := s.Servers[ip], s.Records[ip]
	if !srv.disabled() || s.Config != nil && s.Config.Disabled && s.joined(ip, rec.At) {
		return false
	}
	return srv.At == rec.At || s.joined(ip, srv.At)
}

// hasOtherServer reports whether a server that must not be drained runs the job.
func (s *snapshot) hasOtherServer(cfg *Config, wants sdk.PerColor[want]) bool {
	for ip, srv := range s.Servers {
		if !srv.disabled() && s.live(ip) && !wants.Of(cfg.ColorOf(ip)).Closed {
			return true
		}
	}
	return false
}
