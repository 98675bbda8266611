package elasticjob

import "github.com/bluegreen-go/bluegreen/sdk"

// desiredState is the state that the rules require for a colour's jobs.
type desiredState struct {
	Known    bool  // false if no client follows the colour, or no rules have been read
	Closed   bool  // the colour's servers must run nothing
	Revision int64 // revision of the service's active channel, 0 if there is none
}

// action is a kind of write to ZooKeeper.
type action int

const (
	actionDisable      action = iota
	actionEnable              // also deletes the record
	actionDeleteRecord        // deletes the record that this program has disabled a server
	actionReshard             // requests resharding
)

type write struct {
	action action
	ip     string
	server server
	record disableRecord // zero if there is none yet
}

// planServerWrites returns the writes that bring the servers to the required state. held lists the servers
// that are not disabled, because no other server would run the job.
//
// Only servers with a live instance are disabled. An instance that joins enables its server anyway,
// and there may be thousands of servers from earlier deployments. A server that was disabled before
// is disabled again as soon as it is enabled, before its instance has joined.
func planServerWrites(cfg *Config, s *snapshot, wants sdk.PerColor[desiredState]) (writes []write, held []string) {
	var closing []write
	for _, ip := range sortedKeys(s.Servers) {
		srv := s.Servers[ip]
		rec, recorded := s.Records[ip]
		recorded = recorded && rec.ServerZxid == srv.CreatedZxid
		w := write{ip: ip, server: srv, record: rec}
		switch wanted := wants.Of(cfg.ColorOf(ip)); {
		case !wanted.Known:
		case wanted.Closed && !srv.isDisabled() && (recorded || s.hasInstance(ip)):
			w.action = actionDisable
			closing = append(closing, w)
		case !wanted.Closed && recorded && s.isDisabledByDrainer(ip):
			w.action = actionEnable
			writes = append(writes, w)
		// Keep the record: an instance that joins will show whether this program has disabled the
		// server.
		case !wanted.Closed && recorded && srv.isDisabled() && !s.hasInstance(ip):
		case rec != (disableRecord{}) && (!recorded || !wanted.Closed):
			w.action = actionDeleteRecord
			writes = append(writes, w)
		}
	}
	for _, ip := range sortedKeys(s.Records) {
		if _, there := s.Servers[ip]; !there && wants.Of(cfg.ColorOf(ip)).Known {
			writes = append(writes, write{action: actionDeleteRecord, ip: ip})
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

// isDisabledByDrainer reports whether a recorded server is disabled because of this program. An instance that has
// lost its session writes the same status again and then joins. If the status was written but no
// instance joins, an operator has written it. The result is also false if the configuration of the
// job makes new servers start disabled until an operator enables them.
func (s *snapshot) isDisabledByDrainer(ip string) bool {
	srv, rec := s.Servers[ip], s.Records[ip]
	if !srv.isDisabled() || s.Config != nil && s.Config.Disabled && s.hasNewerInstance(ip, rec.Zxid) {
		return false
	}
	return srv.ModifiedZxid == rec.Zxid || s.hasNewerInstance(ip, srv.ModifiedZxid)
}

// hasOtherServer reports whether a server that must not be drained runs the job.
func (s *snapshot) hasOtherServer(cfg *Config, wants sdk.PerColor[desiredState]) bool {
	for ip, srv := range s.Servers {
		if !srv.isDisabled() && s.hasInstance(ip) && !wants.Of(cfg.ColorOf(ip)).Closed {
			return true
		}
	}
	return false
}
