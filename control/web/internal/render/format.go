package render

import (
	"fmt"
	"html/template"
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

// formatTime renders a time in UTC. The browser converts it to the user's time zone.
func formatTime(t time.Time) template.HTML {
	if t.IsZero() {
		return "–"
	}
	t = t.UTC()
	return template.HTML(fmt.Sprintf(`<time datetime="%s">%s UTC</time>`, t.Format(time.RFC3339), t.Format("2006-01-02 15:04:05"))) //nolint:gosec // made of a time alone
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
