package store

import "github.com/bluegreen-go/bluegreen/internal/message"

// IsShareStep reports whether the step in a note has set the shares.
func IsShareStep(step message.Message) bool { return noteShare.Is(step) }

// IsProbeStep reports whether the step in a note has only asked the processes for new reports.
func IsProbeStep(step message.Message) bool {
	return noteProbeCounters.Is(step) || noteProbeZero.Is(step) || noteProbeQuiet.Is(step)
}
