package outcome

// HasCounts reports whether the channel has ever counted a request.
func (c *Channel) HasCounts() bool { return len(c.streams.Load().byKey) > 0 }

// CountForSender counts a call or a message in the counts of [Recorder.AsNeighbor]. The colour of r is the one that
// the work has carried, and revision is that of its decision.
//
// It skips work that was decided before the release or before the last deployment of its colour, because other code
// has sent it. It also skips what the verdict does not compare: work without a name, and the calls of a brief report.
func (c *Channel) CountForSender(r *Request, revision int64) {
	if r.Route != "" {
		r.Name, r.Route = r.Route, ""
	}
	isNamed := r.Name != "" && (r.Kind == Message || !c.isBrief.Load())
	if isNamed && revision >= c.firstRevision[r.Color].Load() {
		c.CountRequest(r)
	}
}
