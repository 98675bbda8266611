package record

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
)

// This file has what the releases of other channels ask about this one.

// MayServeNewCode reports whether the new code gets requests, or may get them at any time.
func (r *Record) MayServeNewCode() bool {
	s := r.State
	return s.Deployed && !s.Over() && s.Status != Aborted && !s.ReturnsFirstColor()
}

// AsCulprit describes the release if the gate health has aborted the code that it has deployed last; otherwise it returns zero.
func (r *Record) AsCulprit() (c response.Culprit) {
	if r.Conviction() == "" {
		return c
	}
	for _, change := range slices.Backward(r.Log) {
		switch {
		case c.At.IsZero() && change.Input == GateBad:
			if change.Event.Kind != response.Stopped { // another gate, or the edit of a document
				return c
			}
			c = response.Culprit{Channel: r.Channel, Release: r.Release(), At: change.At, Since: r.Began}
		case !c.At.IsZero() && change.Input == Done && plan.Kind(change.Event.Kind) == plan.DeployTo && change.Event.Color == r.First():
			c.Since = change.At
			return c
		}
	}
	return c
}
