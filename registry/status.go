package registry

// Status is the state of this process's records.
type Status struct {
	Writes  int64 // number of registrations that the process has sent
	Failed  int64 // number of them that the registry did not confirm
	Records []RecordStatus
}

// RecordStatus is the state of one record.
type RecordStatus struct {
	Group, Service string
	Wanted, Sent   State
	Confirmed      bool
	Held           bool   // stays enabled because the other colour has no live instance
	Drift          string // the difference in the registry, because another client changed the record
}

// Status returns a copy of the current state.
func (n *Naming) Status() Status {
	n.mu.Lock()
	defer n.mu.Unlock()
	s := Status{Writes: n.writes, Failed: n.failedWrites}
	want := n.wantedState()
	for key, r := range n.records {
		s.Records = append(s.Records, RecordStatus{
			Group: key.group, Service: key.service, Wanted: want, Sent: r.sentState,
			Confirmed: r.isConfirmed, Held: r.isDisableDeferred, Drift: r.driftDescription,
		})
	}
	return s
}
