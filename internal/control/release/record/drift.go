package record

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Drift describes each changed service of a completed release that has got another version since then, or has
// left the channel. A rollback would undo more than the release has done, or less.
func (r *Record) Drift(st *store.Status) (found []message.Message) {
	if !st.Unreadable.IsZero() {
		return []message.Message{obstacleVersionsUnknown.New(st.Unreadable)}
	}
	for _, service := range selectServices(r.KnownServices(), r.DeploysService) {
		c := r.ChangeOf(service)
		others := Without(RunningVersions(st, service, sdk.Colors[:]...), []string{c.From, c.To})
		switch {
		case !c.IsRemoved && !st.Channel.Has(service):
			found = append(found, obstacleLeftChannel.New(service))
		case len(others) == 0:
		case c.IsRemoved:
			found = append(found, obstacleRunsAgain.New(service, quoteVersions(others)))
		case c.To != "":
			found = append(found, obstacleRunsOther.New(service, c.From, c.To, quoteVersions(others)))
		}
	}
	return found
}

func quoteVersions(versions []string) string {
	quoted := make([]string, len(versions))
	for i, version := range versions {
		quoted[i] = strconv.Quote(version)
	}
	return strings.Join(quoted, " and ")
}

// WayBack returns the fields of a new plan that undo a completed release, as a text for an operator. It returns ""
// for other releases, and if the old versions are unknown.
func (r *Record) WayBack() string {
	if r.State.Status != Completed || r.ParsedPlan().Deploy.Controller != nil {
		return ""
	}
	var versions, add, remove, fields []string
	for _, service := range selectServices(r.KnownServices(), r.DeploysService) {
		switch c := r.ChangeOf(service); {
		case c.IsNew && !c.IsRemoved:
			remove = append(remove, service)
		case c.From != "" && c.From != c.To:
			versions = append(versions, fmt.Sprintf("%s: %q", service, c.From))
			if c.IsRemoved {
				add = append(add, service)
			}
		}
	}
	if len(versions)+len(remove) > 0 {
		fields = append(fields, "versions: {"+strings.Join(versions, ", ")+"} in deploy")
	}
	if len(add) > 0 {
		fields = append(fields, "add: ["+strings.Join(add, ", ")+"]")
	}
	if len(remove) > 0 {
		fields = append(fields, "remove: ["+strings.Join(remove, ", ")+"]")
	}
	return strings.Join(fields, ", and ")
}

// TakenBackBy returns the release that has taken a version of a service back; "" if none has, or if a later one has
// released that version again. history has the releases of the channel, oldest first.
func TakenBackBy(history []*Record, service, version string) (release string) {
	var byAge []string // the versions that have served, by their first time
	for _, rec := range history {
		c := rec.ChangeOf(service)
		if !c.hasDistinctVersions() {
			continue
		}
		if rec.State.Status == GivenUp && rec.State.Deployed && c.To == version {
			release = rec.Release()
		}
		if rec.State.Status != Completed {
			continue
		}
		byAge = append(byAge, Without([]string{c.From, c.To}, byAge)...)
		switch goesBack := slices.Index(byAge, c.To) < slices.Index(byAge, c.From); {
		case c.To == version:
			release = ""
		case c.From == version && goesBack:
			release = rec.Release()
		}
	}
	return release
}
