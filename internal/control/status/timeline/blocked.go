package timeline

import (
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Blocked lists what the runner waits for in the present step. The runner stores it with its heartbeat, so that all
// displays have the same reasons. It is empty in the first seconds of a wait.
type Blocked struct {
	// Since is the time at which the oldest of these waits began.
	Since time.Time
	// Processes has the first blockers of each kind, and Omitted counts the others.
	Processes []fleet.Blocker
	Omitted   int
	// Gates has the gates whose last answer has not passed.
	Gates []PendingGate
	// Platform says what a controller or a deployer waits for, such as pods; zero if there is nothing.
	Platform message.Message
	// LacksCommand means that Platform instead describes a deployment that the runner was not given.
	LacksCommand bool
}

// PendingGate is the last answer of a gate.
type PendingGate struct {
	Name    string          `json:"name"`
	Verdict verdict.Verdict `json:"verdict"`
	Text    message.Coded   `json:"text"`
}

// String returns the answer as one line of text.
func (g PendingGate) String() string {
	return fmt.Sprintf("gate %s: %s: %s", g.Name, g.Verdict, g.Text)
}

// Lines returns one line of text for each reason.
func (b Blocked) Lines() []string { return b.describe(fleet.Describe) }

// BriefLines is like [Blocked.Lines], with the texts of [fleet.DescribeBriefly].
func (b Blocked) BriefLines() []string { return b.describe(fleet.DescribeBriefly) }

func (b Blocked) describe(process func(fleet.Blocker) message.Message) (lines []string) {
	if !b.Platform.IsZero() {
		lines = append(lines, b.Platform.String())
	}
	for _, g := range b.Gates {
		lines = append(lines, g.String())
	}
	for _, p := range b.Processes {
		lines = append(lines, process(p).String())
	}
	if b.Omitted > 0 {
		lines = append(lines, fmt.Sprintf("%d more blockers", b.Omitted))
	}
	return lines
}
