package release

import (
	"context"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// WithRejectedVersionsRefused says whether the runner refuses to begin a release that would deploy the
// [record.Record.RejectedVersions] of one of the last 50. The error wraps [record.ErrIllegal].
func WithRejectedVersionsRefused(refuses bool) Option {
	return optionFunc(func(r *Runner) { r.refusesRejected = refuses })
}

var textRejectedVersions = message.Declare("run.rejected-versions",
	"channel %s: %w: a gate has aborted %s in release %s: %s; set another version, or add --allow-aborted to release it again")

// refuseRejectedVersions implements [WithRejectedVersionsRefused]. A later release that has completed with the rejected
// versions clears them.
func (r *Runner) refuseRejectedVersions(ctx context.Context, rec *record.Record) error {
	if !r.refusesRejected {
		return nil
	}
	last, entries, err := r.loadReleases(ctx, rec.Channel)
	if err != nil {
		return err
	}
	entries = withLastRelease(last, entries)
	for i, e := range entries {
		if e.Conviction == "" {
			continue
		}
		aborted := last
		if e.Slot != noSlot {
			if aborted, err = r.loadArchived(ctx, e); err != nil {
				return err
			}
		}
		if aborted == nil {
			continue
		}
		rejected, newer := aborted.RejectedVersions(), entries[:i]
		repeated := findVersions(rec.Summary(), rejected)
		if repeated == "" {
			continue
		}
		r.addMissingDetails(ctx, newer)
		if !slices.ContainsFunc(newer, func(n archiveEntry) bool {
			return n.Result == string(record.Completed) && findVersions(n.Summary, rejected) != ""
		}) {
			return textRejectedVersions.NewError(rec.Channel, record.ErrIllegal, repeated, e.Release, e.Conviction)
		}
	}
	return nil
}

// findVersions returns the versions as text if a release deploys all of them; otherwise "".
func findVersions(s record.Summary, versions map[string]string) string {
	var found []string
	for _, service := range s.Services {
		if service.To != service.From && service.To != "" && service.To == versions[service.Name] {
			found = append(found, service.Name+" "+service.To)
		}
	}
	if len(found) < len(versions) {
		return ""
	}
	return strings.Join(found, ", ")
}
