package record

import (
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
)

// inheritEvidence keeps the good results of a replaced release. They hold only for the same change on the same hosts,
// and a version says nothing about the configuration.
func (r *Record) inheritEvidence(last *Record) {
	if r.First() != last.First() || len(r.plan.Config) > 0 || last.HasConfig() {
		return
	}
	r.Facts.Inherited.Evidence = map[string]ramp.Evidence{}
	for _, service := range last.KnownServices() {
		c := r.ChangeOf(service)
		if !c.hasDistinctVersions() || c != last.ChangeOf(service) {
			continue
		}
		if e := last.Facts.Results[service].addTo(last.Facts.Inherited.Evidence[service]); e.Requests > 0 {
			r.Facts.Inherited.Evidence[service] = e
		}
	}
}

// addTo returns the evidence with the result. Any doubt cancels it.
func (r Result) addTo(e ramp.Evidence) ramp.Evidence {
	switch {
	case r.Verdict == verdict.Healthy:
		e.IsHealthy = true
	case r.Failed > 0, r.IsCause, r.Verdict == verdict.Worse, r.Verdict == verdict.Different:
		return ramp.Evidence{}
	}
	e.Requests += r.Calls
	return e
}
