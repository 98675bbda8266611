package web

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// pattern is a kind of plan that the panel generates.
type pattern string

// The patterns. Their plans have no command for the deployment, so the release waits until an
// operator has deployed. Only the plan of the last release may have one.
const (
	patternCareful pattern = "careful"
	patternUsual   pattern = "usual"
	patternQuick   pattern = "quick"
	patternStepped pattern = "stepped"
	patternLast    pattern = "last" // the plan of the channel's last release
)

// rampOf contains the ramp of each generated plan in YAML.
var rampOf = map[pattern]string{
	patternCareful: "{steps: doubling, hold: auto, maxHold: 10m}   # 1, 2, 4 … 64 %",
	patternUsual:   "{steps: [5, 25, 50], hold: auto}",
	patternQuick:   "{steps: [50], hold: auto, maxHold: 1m}",
	patternStepped: "{steps: [1, 10, 50], manual: true}",
}

// patterns returns the patterns that the panel offers for the channel, with the default first.
func patterns(last *run.Record) []pattern {
	all := []pattern{patternUsual, patternCareful, patternQuick, patternStepped}
	if last != nil && last.Stage == "" && releaseLine.MatchString(last.Plan) {
		return append([]pattern{patternLast}, all...)
	}
	return all
}

// releaseLine matches the line of a plan that names the release.
var releaseLine = regexp.MustCompile(`(?m)^release:[^\n]*$`)

// planOf returns the plan of a pattern as text.
func planOf(is pattern, channel, release string, first sdk.Color, last *run.Record) string {
	if is == patternLast && slices.Contains(patterns(last), is) {
		if first == last.First() {
			return renamed(last.Plan, release)
		}
		return withFirst(renamed(last.Plan, release), first)
	}
	ramp, ok := rampOf[is]
	if !ok {
		ramp = rampOf[patternUsual]
	}
	return fmt.Sprintf(`apiVersion: %s
channel: %s
release: %s
first: %s            # gets the new code first
deploy: {manual: true}  # a person deploys and then presses Promote
ramp: %s
verify: {manual: true}  # a person accepts the new code
`, sdk.APIVersion, channel, release, first, ramp)
}

// renamed returns the plan with another release name.
func renamed(text, release string) string {
	return releaseLine.ReplaceAllLiteralString(text, "release: "+release)
}

// firstField matches the field of a plan that names the first colour, without a comment after it.
var firstField = regexp.MustCompile(`(?m)^first:[ \t]*[^\s#]*`)

// withFirst returns the plan with another first colour.
func withFirst(text string, first sdk.Color) string {
	return firstField.ReplaceAllLiteralString(text, "first: "+first.String())
}

// mayBegin reports whether the user may begin the plan. A plan that executes commands or sends
// requests needs an admin, unless only the release name differs from the last plan. A panel that
// runs releases without a login accepts no such new plan: every user of the machine could execute
// commands through it.
func (p *Panel) mayBegin(u user, text string, next *plan.Plan, last *run.Record) bool {
	switch {
	case next.IsHarmless():
		return true
	case last != nil && strings.TrimSpace(renamed(last.Plan, next.Release)) == strings.TrimSpace(text):
		return true
	}
	return u.role >= Admin && (!p.open() || !p.cfg.runs)
}
