package actions

import (
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// plainVersionRegexp matches the versions that the form accepts. A plan allows more, but the user of the form may
// lack the right to run commands, and a deployment script puts versions into commands, paths and addresses.
var plainVersionRegexp = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._+-]{0,127}$`)

// versionRow is the row of one service in the form. An empty version leaves the service unchanged.
type versionRow struct {
	Service   string
	Running   string // the versions of the processes that serve
	Rejected  string // the version for which the last release was aborted
	InPlan    string // the version in the text of the plan
	Typed     string
	IsInvalid bool // the form does not accept Typed

	initial string // the version in the form when it opens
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
	st, err := h.Store.Status(r.Context(), ch.Name)
	if err != nil { // the preview shows this error
		st = &store.Status{}
	}
	serving := slices.DeleteFunc(slices.Clone(sdk.Colors[:]), func(c sdk.Color) bool { return ch.StageOf(c) == sdk.Out })
	listed, rejected := last.ParsedPlan().Deploy.Versions, last.RejectedVersions()
	for _, service := range sortedSet(slices.AppendSeq(slices.Clone(ch.Services), maps.Keys(listed))) {
		running := record.RunningVersions(st, service, serving...)
		row := versionRow{Service: service, Running: strings.Join(running, ", "), Rejected: rejected[service], InPlan: listed[service], Typed: listed[service]}
		switch isAborted := !last.State.Over(); {
		case isAborted:
			if row.initial = row.InPlan; len(rejected) == 0 && last.DeploysService(service) { // an operator has aborted it
				row.Rejected = row.InPlan
			}
		case row.InPlan == "":
		case len(running) == 1 && (running[0] == row.InPlan || plainVersionRegexp.MatchString(running[0])):
			row.initial = running[0]
		}
		rows = append(rows, row)
	}
	return rows
}

// startFromRunning gives the rows of a new form their first versions, and returns the last release with these. They are
// the running versions, or those of an aborted release. If the plan cannot have them, the rows keep its own.
func (rows versionRows) startFromRunning(last *record.Record) *record.Record {
	if len(rows) == 0 {
		return last
	}
	amended, err := amendRecord(last, rows.collect(func(row versionRow) string { return row.initial }))
	if err != nil {
		return last
	}
	for i := range rows {
		rows[i].InPlan, rows[i].Typed = rows[i].initial, rows[i].initial
	}
	return amended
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
	text, err := withVersions(withReleaseName(last.Plan, last.Release()), versions) // a derived name would change with them
	if err != nil {
		return nil, err
	}
	amended := *last
	amended.Plan = text
	return &amended, nil
}
