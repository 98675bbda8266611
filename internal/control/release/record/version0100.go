package record

import (
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// This file keeps a record readable and writable for the programs of version 0.10.0.

// knownAPIVersions lists the results of [Record.apiVersion].
var knownAPIVersions = []string{sdk.APIVersion, sdk.APIVersion + ".1", sdk.APIVersion + ".2", sdk.APIVersion + ".3"}

// apiVersion returns the apiVersion of the record. Version 0.10.0 computes the same suffix, and refuses a record with
// another one. So no case may change.
func (r *Record) apiVersion() string {
	switch {
	case r.hasLaterAPIVersion():
		return r.APIVersion
	case r.State.Over():
		return sdk.APIVersion
	case r.hasConfigMark():
		return sdk.APIVersion + ".3"
	case r.State.route() == restoringReversed, r.BeginsWith != sdk.Neutral:
		return sdk.APIVersion + ".2"
	case r.State.route().restoresSecond(), r.Replaces != nil:
		return sdk.APIVersion + ".1"
	}
	return sdk.APIVersion
}

// hasConfigMark reports whether the apiVersion says that the plan releases configuration. Like version 0.10.0, it parses
// the user's text of a plan with stages. That version fails to parse a text with a new field, so such a field needs a case.
func (r *Record) hasConfigMark() bool {
	if !r.plan.Deploy.Manual && r.fitsEnvelope() {
		return r.HasConfig()
	}
	if r.HasConfig() || len(r.plan.Config) > 0 {
		return true
	}
	if r.Stage == "" {
		return false
	}
	whole, err := plan.Parse(r.Plan)
	return err == nil && (whole.Config != nil || slices.ContainsFunc(whole.Stages, func(s plan.Stage) bool { return s.Config != nil }))
}

// fitsEnvelope reports whether the plan is one of those that earlier versions have stored in an [envelope].
func (r *Record) fitsEnvelope() bool {
	if strings.Contains(r.Plan, envelopePrefix) {
		return true
	}
	if r.Stage == "" {
		return hasVersionsOrHeaders(&r.plan.Deploy, r.plan.Gates)
	}
	whole, err := plan.Parse(r.Plan)
	if err != nil {
		return false
	}
	return hasVersionsOrHeaders(&whole.Deploy, whole.Gates) || slices.ContainsFunc(whole.Stages, func(s plan.Stage) bool { return hasVersionsOrHeaders(s.Deploy, s.Gates) })
}

func hasVersionsOrHeaders(deploy *plan.Deploy, gates []plan.Gate) bool {
	listsVersions := deploy != nil && deploy.Versions != nil
	return listsVersions || slices.ContainsFunc(gates, func(g plan.Gate) bool { return g.HeadersFromEnv != nil })
}
