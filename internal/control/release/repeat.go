package release

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/outbound"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// CheckRepeat compares a plan with the stored release of the same name, which runs or is completed. The error
// wraps [record.ErrIllegal] if the plan deploys other code or documents, or if a completed release is no longer in
// force. Other edits only cause warnings. A plan with the field config needs [WithConfigFiles].
func (r *Runner) CheckRepeat(ctx context.Context, rec *record.Record, text string) (warnings []string, err error) {
	p, err := plan.ParseStage(text, rec.Stage)
	if err != nil {
		return nil, err
	}
	if err := rec.CheckKnowsPlan(); err != nil {
		return nil, err
	}
	stored, err := plan.ParseStage(rec.Plan, rec.Stage) // without the services that have joined
	if err != nil {
		return nil, err
	}
	documents, err := r.PreviewConfig(ctx, p)
	if err != nil {
		return nil, err
	}
	if found := append(codeDifferences(stored, p), documentDifferences(rec, documents)...); len(found) > 0 {
		if rec.IsAmendedBy(p) {
			return nil, fmt.Errorf("channel %s: %w: release %s has other content: %s; to continue with this plan, add --replace", rec.Channel, record.ErrIllegal, rec.Release(), strings.Join(found, "; "))
		}
		return nil, refuseRepeat(rec, "has other content: "+strings.Join(found, "; "))
	}
	if !rec.BeganWith(text) {
		warnings = append(warnings, fmt.Sprintf("the plan was edited after release %s began; the edits have no effect", rec.Release()))
	}
	if codeName(p) == "" && dependsOnEnvironment(p.Deploy.Command) {
		const doubt = "may have other code, because deploy.command depends on the environment and the plan has neither deploy.versions nor deploy.version"
		if rec.State.Over() {
			return nil, refuseRepeat(rec, doubt)
		}
		warnings = append(warnings, fmt.Sprintf("release %s %s", rec.Release(), doubt))
	}
	if !rec.State.Over() {
		return warnings, nil
	}
	st, err := r.store.Status(ctx, rec.Channel)
	if err != nil {
		return nil, err
	}
	if why := whyNotInForce(rec, st, documents); why != "" {
		return nil, refuseRepeat(rec, why)
	}
	return warnings, nil
}

func refuseRepeat(rec *record.Record, why string) error {
	remedy := "to release this plan, give it a new name in the field release or with --release"
	if !rec.State.Over() {
		remedy += fmt.Sprintf(" and add --replace; to continue the stored release, run \"bluegreen run %s\"", rec.Channel)
	}
	return fmt.Errorf("channel %s: %w: release %s is %s, but %s; %s", rec.Channel, record.ErrIllegal, rec.Release(), rec.State.StatusText(), why, remedy)
}

// codeDifferences describes the fields that select the code, and differ between two plans.
func codeDifferences(stored, given *plan.Plan) (found []string) {
	set := func(names []string) string { return strings.Join(slices.Sorted(slices.Values(names)), ", ") }
	for _, field := range [][3]string{
		{"deploy.command", stored.Deploy.Command, given.Deploy.Command},
		{"deploy.url", stored.Deploy.URL, given.Deploy.URL},
		{"deploy.manual", fmt.Sprint(stored.Deploy.Manual), fmt.Sprint(given.Deploy.Manual)},
		{"deploy.version", stored.Deploy.Version, given.Deploy.Version},
		{"deploy.services", set(stored.Deploy.Services), set(given.Deploy.Services)},
		{"add", set(stored.Add), set(given.Add)},
		{"remove", set(stored.Remove), set(given.Remove)},
	} {
		if was, now := outbound.RedactURLs(field[1]), outbound.RedactURLs(field[2]); was != now {
			found = append(found, fmt.Sprintf("%s is %q, and this plan has %q", field[0], was, now))
		} else if field[1] != field[2] {
			found = append(found, field[0]+" has another URL")
		}
	}
	return append(found, versionDifferences(stored.Deploy.Versions, given.Deploy.Versions)...)
}

func versionDifferences(stored, given map[string]string) (found []string) {
	services := slices.AppendSeq(slices.Collect(maps.Keys(stored)), maps.Keys(given))
	slices.Sort(services)
	for _, service := range slices.Compact(services) {
		if stored[service] != given[service] {
			found = append(found, fmt.Sprintf("deploy.versions.%s is %q, and this plan has %q", service, stored[service], given[service]))
		}
	}
	return found
}

// documentDifferences describes the documents to which the release gives other content than a plan does.
func documentDifferences(rec *record.Record, documents []ConfigPreview) (found []string) {
	released := rec.Facts.Config.Changed()
	for _, v := range documents {
		hash := v.Before // the release leaves this document as it is
		if i := slices.IndexFunc(released, func(c record.ConfigChange) bool { return c.Name == v.Name }); i >= 0 {
			hash = released[i].After
			released = slices.Delete(released, i, i+1)
		}
		if hash != v.After {
			found = append(found, fmt.Sprintf("document %s has the hash %q, and its file now has %q", v.Name, hash, v.After))
		}
	}
	for _, c := range released {
		found = append(found, fmt.Sprintf("it changes document %s, and this plan does not", c.Name))
	}
	return found
}

// expansion matches a variable with a slash that follows it, or the beginning of a command substitution.
var expansion = regexp.MustCompile("\\$\\{?[A-Za-z_]\\w*\\}?\"?/?|\\$\\(|`")

// dependsOnEnvironment reports whether the same command line may select other code in another job. Folders,
// and the variables that the runner sets, do not count.
func dependsOnEnvironment(command string) bool {
	return slices.ContainsFunc(expansion.FindAllString(command, -1), func(s string) bool {
		name := strings.Trim(s, `${}"`)
		isFromRunner := strings.HasPrefix(name, "BLUE_GREEN_") && name != "BLUE_GREEN_VERSION"
		return !isFromRunner && !strings.HasSuffix(s, "/")
	})
}

// whyNotInForce says what has changed since the release was completed; "" if nothing has.
func whyNotInForce(rec *record.Record, st *store.Status, documents []ConfigPreview) string {
	switch {
	case !st.Unreadable.IsZero():
		return "it is unknown which code runs now: " + st.Unreadable.String()
	case st.Channel.IsActive() || st.Channel.Release.ID != rec.Release():
		return "a manual release has followed"
	}
	for _, p := range st.Processes {
		isReleased := rec.DeploysService(p.Service) && p.Color != sdk.Neutral && p.Lane == "" && !record.ToFleetProcess(&p).IsVersionHidden()
		if want := rec.ChangeOf(p.Service).To; isReleased && want != "" && p.Version != want {
			return fmt.Sprintf("%s/%s on %s now has version %q instead of %q", p.Service, p.Color, p.Host, p.Version, want)
		}
	}
	for _, v := range documents {
		if v.Before != v.After {
			return fmt.Sprintf("document %s was edited since then", v.Name)
		}
	}
	return ""
}
