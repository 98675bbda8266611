package release

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

var (
	textRepeatsAborted    = message.Declare("release.repeats-aborted", "this plan repeats release %s, which was aborted: %s")
	textReplacesByAborted = message.Declare("release.replaces-by-aborted", "this plan replaces the newer release %s, and repeats release %s, which was aborted: %s")
	textReplacesNewer     = message.Declare("release.replaces-newer", "this plan repeats release %s (%s), and replaces the newer release %s")
)

// convictionText returns the conviction, with its codes unless a later reason has replaced them.
func (e archiveEntry) convictionText() message.Message {
	if e.Why.String() == e.Conviction {
		return e.Why
	}
	return message.Text(e.Conviction)
}

// OlderPlanWarning returns a warning if a plan has the name or the versions of an earlier release that a gate has aborted,
// if it would replace a newer one, or if one of its versions was rolled back. Otherwise it returns the zero message.
func (r *Runner) OlderPlanWarning(ctx context.Context, p *plan.Plan) (message.Message, error) {
	all, err := r.readPast(ctx, p.Channel)
	return all.warnOfOlderPlan(p), err
}

func (p past) warnOfOlderPlan(next *plan.Plan) message.Message {
	return cmp.Or(p.describeRolledBack(slices.Sorted(maps.Keys(next.Deploy.Versions)), next.Deploy.Versions), p.describeRepetition(next))
}

// describeRepetition compares a plan with the releases of its channel.
func (p past) describeRepetition(next *plan.Plan) message.Message {
	newer := ""
	code := codeName(next)
	for _, e := range p {
		if e.Channel != next.Channel {
			continue
		}
		hasSameName := e.Release == next.Release && next.Deploy.Versions == nil // a hotfix may keep the name of its release
		switch isSame := hasSameName || code != "" && e.Code == code; {
		case isSame && e.Conviction != "" && newer == "":
			return textRepeatsAborted.New(e.Release, e.convictionText())
		case isSame && e.Conviction != "":
			return textReplacesByAborted.New(newer, e.Release, e.convictionText())
		case isSame && newer == "":
			return message.Message{}
		case isSame:
			return textReplacesNewer.New(e.Release, e.Result, newer)
		case newer == "" && (e.Result == string(record.Completed) || e.Status != ""):
			newer = e.Release
		}
	}
	return message.Message{}
}

// codeName identifies the code of a plan across release names; "" if the plan names no version.
func codeName(p *plan.Plan) string {
	if len(p.Deploy.Versions) > 0 {
		return fmt.Sprintf("versions %x", sha256.Sum256(fmt.Appendf(nil, "%q", p.Deploy.Versions))) // fmt sorts the keys
	}
	if p.Deploy.Version == "" {
		return ""
	}
	return record.TruncateReason(strings.Join(append([]string{p.Deploy.Version}, slices.Sorted(slices.Values(p.Deploy.Services))...), " "))
}
