package actions

import (
	"net/http"
	"strconv"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// abortedRelease is the release that a fix replaces.
type abortedRelease struct {
	Name     string
	Revision int64
	Versions string // see [describeVersions]
}

func newAbortedRelease(rec *record.Record) *abortedRelease {
	return &abortedRelease{rec.Release(), rec.Revision, describeVersions(rec)}
}

// isShownIn reports whether the submitted form has shown the release in its present state.
func (a *abortedRelease) isShownIn(r *http.Request) bool {
	return r.PostFormValue("replaces") == strconv.FormatInt(a.Revision, 10)
}

// isRetry reports whether a plan would deploy the versions of the aborted release again, and differs only by its name.
// next is nil if the text is invalid.
func isRetry(text string, next *plan.Plan, aborted *record.Record) bool {
	return next != nil && aborted.ListsVersions() && repeatsPlan(text, next, aborted)
}

// describeVersions lists the versions that a release deploys, as in "order 1.2, stock 7". It returns "" if only the
// script or the operator knows them.
func describeVersions(rec *record.Record) string {
	if d := rec.ParsedPlan().Deploy; d.Versions == nil && d.Controller == nil {
		return d.Version
	}
	var all []string
	for _, service := range rec.KnownServices() {
		if c := rec.ChangeOf(service); c.IsChanged && c.To != "" {
			all = append(all, service+" "+c.To)
		}
	}
	return strings.Join(all, ", ")
}
