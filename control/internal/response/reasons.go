package response

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/internal/ramp"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The log of a release stores these texts, and its timeline reads them again. So they must not change.
const (
	LoadTest    = "load test"
	RampStart   = "the ramp begins with few requests"
	SecondStart = "the second colour begins with few requests"

	QuestionPrefix = "the health gate needs a decision: "
	outsideSign    = "both colours suffer, so the cause is outside the release"
	repeatsStep    = "promote repeats the step"
)

// ApproachReason returns the reason for the shares that lead up to a step, and the colour that they test.
func ApproachReason(p Phase, first sdk.Color) (string, sdk.Color) {
	switch p {
	case FirstDrain:
		return LoadTest, first.Other()
	case SecondColor, LastWatch:
		return SecondStart, first.Other()
	}
	return RampStart, first
}

// Shift is an added share, as the log has it.
type Shift struct {
	Reason  string
	Color   sdk.Color
	Percent string // such as "60%"
}

// NewShift describes the part of a colour in a share.
func NewShift(reason string, share Share, color sdk.Color) Shift {
	return Shift{reason, color, ramp.Percent(share, color)}
}

// String returns the text for the log.
func (s Shift) String() string { return fmt.Sprintf("%s: %s gets %s", s.Reason, s.Color, s.Percent) }

var shiftPattern = regexp.MustCompile(`(?s)^(.*): (blue|green) gets (\S+%)$`)

// ParseShift reads the result of [Shift.String], and returns false for any other text.
func ParseShift(text string) (Shift, bool) {
	m := shiftPattern.FindStringSubmatch(text)
	if m == nil {
		return Shift{}, false
	}
	color, err := sdk.ParseColor(m[2])
	return Shift{m[1], color, m[3]}, err == nil
}

// CauseInQuestion returns the cause that the open question names, and false if it is about a finding of the verdict.
func (s State) CauseInQuestion(question string) (cause Cause, isHarm bool) {
	switch {
	case !slices.Contains(s.Asked, harmFinding):
		return Code, false
	case strings.Contains(question, outsideSign):
		return Outside, true
	case strings.Contains(question, repeatsStep):
		return Load, true
	}
	return Code, true
}
