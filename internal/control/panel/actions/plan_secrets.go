package actions

import (
	"net/http"
	"regexp"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// visibleRecord returns the last release as the user may see it. Only an admin may edit a plan with commands or
// requests, so other users do not need its secrets.
func visibleRecord(r *http.Request, last *record.Record) *record.Record {
	if last == nil || last.ParsedPlan().IsHarmless() || auth.UserFromRequest(r).Role >= auth.Admin {
		return last
	}
	return last.ForDisplay()
}

// plainReleaseRegexp matches a release name that cannot change the meaning of the following lines.
var plainReleaseRegexp = regexp.MustCompile(`(?m)^release: (\w\S*)$`)

// withStoredSecrets returns the last plan if text is its displayed form with any release name, and otherwise text.
// An edited plan gets no secrets, because it could reveal them.
func withStoredSecrets(text string, last *record.Record) string {
	name := plainReleaseRegexp.FindStringSubmatch(text)
	if last == nil || name == nil || strings.TrimSpace(text) != strings.TrimSpace(withReleaseName(last.ForDisplay().Plan, name[1])) {
		return text
	}
	return withReleaseName(last.Plan, name[1])
}
