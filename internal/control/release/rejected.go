package release

import (
	"context"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

var textRejectedVersions = message.Declare("run.rejected-in-channel",
	"channel %s: %w: a gate has aborted %s in release %s of channel %s: %s; set another version, or add --allow-aborted to release it again")

// refuseRejectedVersions returns an error that wraps [record.ErrIllegal] if --set would deploy the
// [record.Record.RejectedVersions] of a release of any channel. A later release that has completed with them clears them.
func (r *Runner) refuseRejectedVersions(ctx context.Context, p past, rec *record.Record) error {
	if r.job.Versions == nil || r.job.AllowsAborted {
		return nil
	}
	own := rec.Summary()
	for i, e := range p {
		hasSameVersion := slices.ContainsFunc(e.Services, func(s record.ReleasedService) bool { return own.Service(s.Name).Brings(s.To) })
		if e.Conviction == "" || !hasSameVersion && !e.IsZero() {
			continue
		}
		aborted, err := r.loadArchived(ctx, e)
		if err != nil && e.Channel == rec.Channel {
			return err
		}
		if aborted == nil {
			continue
		}
		rejected, newer := aborted.RejectedVersions(), p[:i]
		repeated := findVersions(own, rejected)
		if repeated == "" {
			continue
		}
		r.addMissingDetails(ctx, newer)
		if newer.find(func(n *archiveEntry) bool { return n.isCompleted() && findVersions(n.Summary, rejected) != "" }) == nil {
			return textRejectedVersions.NewError(rec.Channel, record.ErrIllegal, repeated, e.Release, e.Channel, e.Conviction)
		}
	}
	return nil
}

// findVersions returns the versions as text if a release deploys all of them; otherwise "".
func findVersions(s record.Summary, versions map[string]string) string {
	var found []string
	for _, service := range s.Services {
		if service.Brings(versions[service.Name]) {
			found = append(found, service.Name+" "+service.To)
		}
	}
	if len(found) < len(versions) {
		return ""
	}
	return strings.Join(found, ", ")
}
