package run

import (
	"errors"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// isBlockedAbort reports whether the change is a failed attempt of an abort.
func (c Change) isBlockedAbort() bool { return c.Input == Fail && c.Status == Aborting }

// addToLog completes and appends a change that has led to the record's state. The failed attempts of an
// abort share one entry, so that they are announced once and do not push the abort out of the log.
func (r *Record) addToLog(c Change, ch *sdk.Channel) {
	c.IsRollback = r.State.IsRollback()
	if c.Input == Fail {
		c.Cause = failureCause(r.failure)
	}
	r.Log, r.failure = slices.Clone(r.Log), nil
	last := len(r.Log) - 1
	wasBlocked := last >= 0 && r.Log[last].isBlockedAbort()
	switch {
	case c.isBlockedAbort():
		c.HasNewCodeTraffic = r.State.Deployed && ch.Share.Of(r.First()) > 0
		r.State.Why = strings.TrimPrefix(reasonToGoBack(r.Log)+"; the abort is blocked: "+c.Why, "; ")
		if wasBlocked && r.Log[last].HasNewCodeTraffic == c.HasNewCodeTraffic {
			r.Log[last].Why = c.Why
			return
		}
	case wasBlocked && c.Input == Done:
		r.State.Why = reasonToGoBack(r.Log)
	}
	r.Log = append(r.Log, c)
}

// reasonToGoBack returns the reason for the last abort or rollback in a log. A rollback without a
// reason has that of the abort or rollback that it continues.
func reasonToGoBack(log []Change) string {
	for _, c := range slices.Backward(log) {
		isGoingBack := c.IsRollback || c.Status == Aborting || c.Status == Aborted
		switch {
		case !isGoingBack:
			return ""
		case c.Why != "" && slices.Contains([]Input{Abort, GateBad, Rollback}, c.Input):
			return c.Why
		}
	}
	return ""
}

// classifiedError is an error that names its [Change.Cause].
type classifiedError interface {
	error
	FailureCause() string
}

func failureCause(err error) string {
	if classified, ok := errors.AsType[classifiedError](err); ok {
		return classified.FailureCause()
	}
	return "step"
}
