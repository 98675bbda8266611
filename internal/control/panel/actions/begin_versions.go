package actions

import (
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// plainVersionRegexp matches the versions that the form accepts. A plan allows more, but the user of the form may
// lack the right to run commands, and a deployment script puts versions into commands, paths and addresses.
var plainVersionRegexp = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._+-]{0,127}$`)

// versionRow is the row of one service in the form. An empty version leaves the service unchanged.
type versionRow struct {
	Service   string
	Running   string // the versions of its processes
	InPlan    string // the version in the text of the plan
	Typed     string
	IsInvalid bool // the form does not accept Typed
}

// versionRows lets a user repeat the last plan with other versions. It is empty if the user may not do that.
type versionRows []versionRow

// mayChangeVersions reports whether the user may repeat the last plan with other versions.
func (h *BeginHandler) mayChangeVersions(r *http.Request, last *record.Record) bool {
	if !slices.Contains(offeredPresets(last), presetLastPlan) || last.ParsedPlan().Deploy.Versions == nil {
		return false
	}
	return last.ParsedPlan().IsHarmless() || auth.RoleFromRequest(r) >= auth.Admin && h.acceptsNewCommands()
}

// newVersionRows returns a row for each service of the channel or of the last plan, with that plan's version.
func (h *BeginHandler) newVersionRows(r *http.Request, ch *sdk.Channel, last *record.Record) (rows versionRows) {
	if !h.mayChangeVersions(r, last) {
		return nil
	}
	reports, _ := h.Store.ChannelReports(r.Context(), ch) // the preview shows this error
	running := map[string][]string{}
	for i := range reports {
		if id := reports[i].Identity; id.Lane == "" && id.Version != "" {
			running[id.Service] = append(running[id.Service], id.Version)
		}
	}
	listed := last.ParsedPlan().Deploy.Versions
	for _, service := range sortedSet(slices.AppendSeq(slices.Clone(ch.Services), maps.Keys(listed))) {
		rows = append(rows, versionRow{Service: service, Running: strings.Join(sortedSet(running[service]), ", "), InPlan: listed[service], Typed: listed[service]})
	}
	return rows
}

func sortedSet(names []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// readForm takes the versions from the form. It ignores the fields of services that have no row.
func (rows versionRows) readForm(r *http.Request) {
	for i := range rows {
		row, lastVersion := &rows[i], rows[i].InPlan
		if values := r.PostForm["version:"+row.Service]; len(values) > 0 {
			row.Typed, row.InPlan = strings.TrimSpace(values[0]), r.PostFormValue("shown-version:"+row.Service)
		}
		row.IsInvalid = row.Typed != "" && row.Typed != lastVersion && !plainVersionRegexp.MatchString(row.Typed)
	}
}

// HasInvalid reports whether the form refuses a typed version.
func (rows versionRows) HasInvalid() bool {
	return slices.ContainsFunc(rows, func(row versionRow) bool { return row.IsInvalid })
}

func (rows versionRows) versionsInPlan() map[string]string {
	return rows.collect(func(row versionRow) string { return row.InPlan })
}

func (rows versionRows) typedVersions() map[string]string {
	return rows.collect(func(row versionRow) string { return row.Typed })
}

func (rows versionRows) collect(versionOf func(versionRow) string) map[string]string {
	versions := map[string]string{}
	for _, row := range rows {
		if version := versionOf(row); version != "" {
			versions[row.Service] = version
		}
	}
	return versions
}

// amendRecord returns a copy of the record whose text has other versions. Its ParsedPlan keeps the old ones.
func amendRecord(last *record.Record, versions map[string]string) (*record.Record, error) {
	text, err := withVersions(last.Plan, versions)
	if err != nil {
		return nil, err
	}
	amended := *last
	amended.Plan = text
	return &amended, nil
}
