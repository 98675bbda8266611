package run

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/plan"
)

// OlderPlanWarning returns a warning if a plan has the name or the deploy.version of an earlier release, and
// would replace a newer one. Otherwise it returns "".
func (r *Runner) OlderPlanWarning(ctx context.Context, p *plan.Plan) (string, error) {
	last, earlier, err := r.loadReleases(ctx, p.Channel)
	if err != nil || last == nil {
		return "", err
	}
	newer, code := "", codeName(p)
	for _, e := range slices.Insert(earlier, 0, archiveEntry{Summary: last.Summary(), Code: codeName(last.plan)}) {
		switch isSame := e.Release == p.Release || code != "" && e.Code == code; {
		case isSame && newer == "":
			return "", nil
		case isSame:
			return fmt.Sprintf("this plan repeats release %s (%s), and replaces the newer release %s", e.Release, e.Result, newer), nil
		case newer == "" && (e.Result == string(Completed) || e.Status != ""):
			newer = e.Release
		}
	}
	return "", nil
}

// codeName identifies the code of a plan across release names; "" if the plan names no version.
func codeName(p *plan.Plan) string {
	if p.Deploy.Version == "" {
		return ""
	}
	return truncateReason(strings.Join(append([]string{p.Deploy.Version}, slices.Sorted(slices.Values(p.Deploy.Services))...), " "))
}

// note returns the note of the plan, after the warning with which the release has begun.
func (r *Record) note() string {
	if r.Facts.Warning == "" {
		return r.plan.Note
	}
	return strings.TrimSuffix("warning: "+r.Facts.Warning+"; "+r.plan.Note, "; ")
}
