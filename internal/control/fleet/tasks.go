package fleet

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// describeTasks returns the names of the running work of a process with their ages.
func describeTasks(c *sdk.ChannelReport, now time.Time) string {
	names := slices.Clone(c.Tasks)
	for i := range min(len(names), len(c.TaskStarts)) {
		names[i] += " (" + formatAge(now.Sub(time.Unix(c.TaskStarts[i], 0))) + ")"
	}
	return strings.Join(names, ", ")
}

// formatAge rounds an age down. Each new text of a blocker is printed, so the steps are coarse.
func formatAge(age time.Duration) string {
	const step = 10 * time.Second
	switch {
	case age < step:
		return "<" + step.String()
	case age < time.Minute:
		return age.Truncate(step).String()
	case age < time.Hour:
		return fmt.Sprintf("%dm", age/time.Minute)
	}
	return fmt.Sprintf("%dh", age/time.Hour)
}
