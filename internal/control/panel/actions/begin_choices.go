package actions

import (
	"cmp"
	"maps"
	"net/http"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// planChoices contains the fields above the text of a plan.
type planChoices struct {
	Preset     planPreset
	FirstColor sdk.Color
	Release    string
}

// withFormValues returns the choices in the fields with a prefix. Missing fields keep the values of c.
func (c planChoices) withFormValues(r *http.Request, prefix string) planChoices {
	c.Preset = cmp.Or(planPreset(r.FormValue(prefix+"pattern")), c.Preset)
	c.Release = cmp.Or(strings.TrimSpace(r.FormValue(prefix+"release")), c.Release)
	if first, err := sdk.ParseColor(r.FormValue(prefix + "color")); err == nil && first != sdk.Neutral {
		c.FirstColor = first
	}
	return c
}

// applyForm sets the text and the choices from the form. The form also has the choices with which
// the page was shown. Only those that the user has changed since override an edited text.
//
// It returns the plan that the user may repeat: the last one, with the versions of the rows if the user has rows.
// isApplied is false if the rows have an error.
func (b *beginForm) applyForm(r *http.Request, last *record.Record) (repeatable *record.Record, isApplied bool) {
	shown := b.withFormValues(r, "shown-")
	chosen := shown.withFormValues(r, "")
	b.planChoices, b.PlanText = chosen, strings.ReplaceAll(r.PostFormValue("plan"), "\r\n", "\n")
	b.Versions.readForm(r)
	shownLast, repeatable := last, last
	if len(b.Versions) > 0 && shown.Preset == presetLastPlan {
		var shownErr, err error
		shownLast, shownErr = amendRecord(last, b.Versions.versionsInPlan())
		if !b.Versions.HasInvalid() {
			repeatable, err = amendRecord(last, b.Versions.typedVersions())
		}
		if err = cmp.Or(err, shownErr); err != nil {
			b.Error = err
		}
		if err != nil || b.Versions.HasInvalid() {
			b.Preset = shown.Preset
			b.applyNameAndColor(shown, chosen)
			return nil, false
		}
	} else if chosen.Preset == presetLastPlan {
		repeatable = b.Versions.startFromRunning(last)
	}
	isEdited := strings.TrimSpace(b.PlanText) != strings.TrimSpace(generatePlan(shown.Preset, b.Channel, shown.Release, shown.FirstColor, visibleRecord(r, shownLast)))
	switch {
	case !isEdited, r.PostFormValue("do") == "write":
		b.PlanText = generatePlan(chosen.Preset, b.Channel, chosen.Release, chosen.FirstColor, visibleRecord(r, repeatable))
	case chosen.Preset != shown.Preset:
		b.Preset, b.HasConflict = shown.Preset, true
	case !maps.Equal(b.Versions.typedVersions(), b.Versions.versionsInPlan()):
		text, err := withVersions(b.PlanText, b.Versions.typedVersions())
		b.PlanText, b.HasConflict = cmp.Or(text, b.PlanText), err != nil
	}
	if !b.HasConflict {
		for i, row := range b.Versions {
			b.Versions[i].InPlan = row.Typed
		}
	}
	b.applyNameAndColor(shown, chosen)
	return repeatable, true
}

// applyNameAndColor writes the name and the first colour into the text, if the user has changed their fields.
func (b *beginForm) applyNameAndColor(shown, chosen planChoices) {
	hasNewName, hasNewFirst := chosen.Release != shown.Release, chosen.FirstColor != shown.FirstColor
	if hasNewName {
		b.PlanText = withReleaseName(b.PlanText, chosen.Release)
	}
	if hasNewFirst {
		b.PlanText = withFirstColor(b.PlanText, chosen.FirstColor)
	}
	// The fields of a plan in another style, such as JSON, have no lines to replace.
	if p, err := plan.Parse(b.PlanText); err == nil && (hasNewName && p.Release != chosen.Release || hasNewFirst && p.First != chosen.FirstColor) {
		b.HasConflict = true
	}
}
