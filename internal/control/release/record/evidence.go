package record

import (
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
)

// EarlierEvidence returns what the replaced releases have shown of the services that keep their new version. The
// caller must not change it.
func (r *Record) EarlierEvidence() map[string]ramp.Evidence { return r.train.Earlier }

// inheritEvidence keeps the good results of a replaced release. They hold only for the same change on the same hosts,
// and a version says nothing about the configuration.
func (r *Record) inheritEvidence(last *Record) {
	if r.First() != last.First() || len(r.plan.Config) > 0 || last.HasConfig() {
		return
	}
	r.train.Earlier = map[string]ramp.Evidence{}
	for _, service := range last.KnownServices() {
		c := r.ChangeOf(service)
		if !c.hasDistinctVersions() || c != last.ChangeOf(service) {
			continue
		}
		if e := last.train.Results[service].addTo(last.train.Earlier[service]); e.Requests > 0 {
			r.train.Earlier[service] = e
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
