package sdk

import (
	"fmt"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Color is the half of a service that a process belongs to. The zero value is [Neutral], which
// belongs to neither half.
type Color uint8

// The colours.
const (
	Neutral Color = iota
	Blue
	Green
)

// Colors lists the two halves, blue first.
var Colors = [...]Color{Blue, Green}

// ErrUnknownColor is returned for a colour that is neither blue nor green.
var ErrUnknownColor = message.DeclareError("value.unknown-color.v2", "unknown colour")

// ParseColor parses "blue" or "green" in upper or lower case; "" is [Neutral].
func ParseColor(s string) (Color, error) {
	switch strings.ToLower(s) {
	case "":
		return Neutral, nil
	case "blue":
		return Blue, nil
	case "green":
		return Green, nil
	}
	return Neutral, textOtherColor.NewError(ErrUnknownColor, s, value.Meant(s, "blue", "green"))
}

// Other returns the opposite half; Neutral has none and returns itself.
func (c Color) Other() Color {
	switch c {
	case Blue:
		return Green
	case Green:
		return Blue
	}
	return Neutral
}

// String returns "blue", "green" or "neutral".
func (c Color) String() string {
	switch c {
	case Blue:
		return "blue"
	case Green:
		return "green"
	}
	return "neutral"
}

// MarshalText returns the colour as written in rule documents; Neutral is the empty text.
func (c Color) MarshalText() ([]byte, error) {
	if c == Neutral {
		return []byte{}, nil
	}
	return []byte(c.String()), nil
}

// UnmarshalText parses the output of MarshalText, in upper or lower case.
func (c *Color) UnmarshalText(text []byte) error {
	parsed, err := ParseColor(string(text))
	if err != nil {
		return err
	}
	*c = parsed
	return nil
}

// PerColor holds one value for each half.
type PerColor[T any] struct {
	Blue  T `yaml:"blue" json:"blue"`
	Green T `yaml:"green" json:"green"`
}

// Both returns a PerColor with the same value for both colours.
func Both[T any](v T) PerColor[T] { return PerColor[T]{v, v} }

// Of returns the value for c; for Neutral, the zero value.
func (p PerColor[T]) Of(c Color) T {
	switch c {
	case Blue:
		return p.Blue
	case Green:
		return p.Green
	}
	var zero T
	return zero
}

// With returns a copy with the value for c set to v.
func (p PerColor[T]) With(c Color, v T) PerColor[T] {
	switch c {
	case Blue:
		p.Blue = v
	case Green:
		p.Green = v
	}
	return p
}

// Stage is how far a colour takes part in an active channel. Each stage includes the stages
// before it.
type Stage uint8

// The stages, in order.
const (
	// Out means that the colour is disabled in the registry and runs no work.
	Out Stage = iota
	// Registered means that the colour is enabled in the registry with share 0. It gets only
	// requests that were already decided for it.
	Registered
	// Consuming means that the colour also runs its own coloured consumer groups. A share above 0
	// needs this stage.
	Consuming
	// Full means that the colour also runs base consumer groups and job shards.
	Full
)

var stageNames = [...]string{"out", "registered", "consuming", "full"}

// parseStage returns the stage with the name.
func parseStage(s string) (Stage, error) {
	for i, name := range stageNames {
		if s == name {
			return Stage(i), nil
		}
	}
	return Out, textUnknownStageName.NewError(s, strings.Join(stageNames[:], ", "), value.Meant(s, stageNames[:]...))
}

// String returns the stage's name.
func (s Stage) String() string {
	if int(s) < len(stageNames) {
		return stageNames[s]
	}
	return fmt.Sprintf("stage(%d)", uint8(s))
}

// MarshalText writes the stage's name.
func (s Stage) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText parses a stage's name.
func (s *Stage) UnmarshalText(text []byte) error {
	parsed, err := parseStage(string(text))
	if err != nil {
		return err
	}
	*s = parsed
	return nil
}
