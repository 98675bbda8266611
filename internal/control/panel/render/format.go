package render

import (
	"fmt"
	"strings"
	"time"
)

// formatDuration formats a duration in its two largest units.
func (v *Views) formatDuration(d time.Duration) string {
	switch seconds := int(d.Round(time.Second).Seconds()); {
	case seconds == 0 && d > 0:
		return "< " + v.Text("duration.seconds", 1)
	case seconds < 60:
		return v.Text("duration.seconds", seconds)
	case seconds >= 3600:
		return v.Text("duration.hours", seconds/3600, seconds%3600/60)
	case seconds%60 == 0:
		return v.Text("duration.whole-minutes", seconds/60)
	default:
		return v.Text("duration.minutes", seconds/60, seconds%60)
	}
}

func formatPercent(part float64) string {
	return strings.TrimSuffix(fmt.Sprintf("%.1f", 100*part), ".0") + "%"
}

func formatCount(v float64) string { return fmt.Sprintf("%.0f", v) }

func formatRate(v float64) string {
	if v < 10 {
		return strings.TrimSuffix(fmt.Sprintf("%.1f", v), ".0")
	}
	return fmt.Sprintf("%.0f", v)
}

func formatSeconds(v float64) string {
	switch ms := 1000 * v; {
	case ms >= 1000:
		return fmt.Sprintf("%.3g s", v)
	case ms >= 10:
		return fmt.Sprintf("%.0f ms", ms)
	case ms >= 0.1 || ms == 0:
		return fmt.Sprintf("%.2g ms", ms)
	default:
		return fmt.Sprintf("%.0f µs", 1000*ms)
	}
}
