package actions

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// planPreset is a kind of plan that the panel generates.
type planPreset string

// The patterns. Their plans have no command for the deployment, so the release waits until an
// operator has deployed. Only the plan of the last release may have one.
const (
	presetCareful     planPreset = "careful"
	presetDefault     planPreset = "usual"
	presetQuick       planPreset = "quick"
	presetManualSteps planPreset = "stepped"
	presetLastPlan    planPreset = "last" // the plan of the channel's last release
)

// rampByPreset contains the line with the ramp of each generated plan. The default pattern has the default ramp.
var rampByPreset = map[planPreset]string{
	presetCareful:     "ramp: {maxHold: 10m}   # 1, 2, 4 … 64 %\n",
	presetQuick:       "ramp: {steps: [50], maxHold: 1m}\n",
	presetManualSteps: "ramp: {steps: [1, 10, 50], manual: true}\n",
}

// offeredPresets returns the patterns that the panel offers for the channel, with the default first.
func offeredPresets(last *record.Record) []planPreset {
	all := []planPreset{presetDefault, presetCareful, presetQuick, presetManualSteps}
	if last != nil && last.Stage == "" && len(last.ParsedPlan().Config) == 0 && releaseFieldRegexp.MatchString(withReleaseName(last.Plan, last.Release())) {
		return append([]planPreset{presetLastPlan}, all...)
	}
	return all
}

// releaseFieldRegexp matches the line of a plan that names the release.
var releaseFieldRegexp = regexp.MustCompile(`(?m)^release:[^\n]*$`)

// generatePlan returns the plan of a pattern as text.
func generatePlan(is planPreset, channel, release string, first sdk.Color, last *record.Record) string {
	if is == presetLastPlan && slices.Contains(offeredPresets(last), is) {
		if first == last.First() {
			return withReleaseName(last.Plan, release)
		}
		return withFirstColor(withReleaseName(last.Plan, release), first)
	}
	return fmt.Sprintf(`apiVersion: %s
channel: %s
release: %s
first: %s            # gets the new code first
deploy: {manual: true}  # an operator deploys and then presses Promote
%sverify: {manual: true}  # an operator accepts the new code
`, sdk.APIVersion, channel, release, first, rampByPreset[is])
}

// channelFieldRegexp matches the beginning of the line of a plan that names the channel.
var channelFieldRegexp = regexp.MustCompile(`(?m)^channel:`)

// withReleaseName returns the plan with another release name. It adds the field to a plan that is named by its versions.
func withReleaseName(text, release string) string {
	if !releaseFieldRegexp.MatchString(text) {
		return channelFieldRegexp.ReplaceAllLiteralString(text, "release: "+release+"\nchannel:")
	}
	return releaseFieldRegexp.ReplaceAllLiteralString(text, "release: "+release)
}

// firstFieldRegexp matches the field of a plan that names the first colour, without a comment after it.
var firstFieldRegexp = regexp.MustCompile(`(?m)^first:[ \t]*[^\s#]*`)

// withFirstColor returns the plan with another first colour.
func withFirstColor(text string, first sdk.Color) string {
	if !firstFieldRegexp.MatchString(text) {
		return releaseFieldRegexp.ReplaceAllString(text, "$0\nfirst: "+first.String())
	}
	return firstFieldRegexp.ReplaceAllLiteralString(text, "first: "+first.String())
}
