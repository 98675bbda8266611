package condition

import (
	"slices"
	"strings"
	"time"
	_ "time/tzdata" // container images often lack time zone data, but rules must work there too
)

// Days contains the names of the days, indexed by [time.Weekday].
var Days = []string{"sun", "mon", "tue", "wed", "thu", "fri", "sat"}

// Window is a period of the day on some days of the week.
type Window struct {
	Days []string `yaml:"days,omitempty" json:"days,omitempty"` // mon … sun; empty: every day
	From string   `yaml:"from" json:"from"`                     // such as 09:00
	To   string   `yaml:"to" json:"to"`                         // such as 17:30; if it is before From, the period ends on the next day
	Zone string   `yaml:"zone,omitempty" json:"zone,omitempty"` // such as Asia/Shanghai; empty: UTC
}

// String returns a readable form of the window.
func (w *Window) String() string {
	if w == nil {
		return ""
	}
	text := w.From + " to " + w.To
	if len(w.Days) > 0 {
		text += " on " + strings.Join(w.Days, ", ")
	}
	if w.Zone != "" {
		text += " in " + w.Zone
	}
	return text
}

// compiledWindow is a compiled [Window].
type compiledWindow struct {
	zone                   *time.Location // nil: this process does not know the zone
	startMinute, endMinute int            // minutes of the day
	days                   [7]bool
}

// Validate returns an error if the window is invalid or this process does not know the time zone.
func (w *Window) Validate() error {
	_, err := w.compile()
	if err == nil {
		_, err = time.LoadLocation(w.Zone)
	}
	return err
}

func (w *Window) compile() (*compiledWindow, error) {
	h := &compiledWindow{}
	for i := range h.days {
		h.days[i] = len(w.Days) == 0
	}
	for _, d := range w.Days {
		i := slices.Index(Days, strings.ToLower(d))
		if i < 0 {
			return nil, textUnknownDay.NewError(d, strings.Join(Days, ", "))
		}
		h.days[i] = true
	}
	var err error
	if h.startMinute, err = parseTimeOfDay(w.From); err != nil {
		return nil, err
	}
	if h.endMinute, err = parseTimeOfDay(w.To); err != nil {
		return nil, err
	}
	if h.startMinute == h.endMinute {
		return nil, textEmptyWindow.NewError(w.From)
	}
	if zone, err := time.LoadLocation(w.Zone); err == nil {
		h.zone = zone
	}
	return h, nil
}

// parseTimeOfDay parses a time of day.
func parseTimeOfDay(text string) (int, error) {
	t, err := time.Parse("15:04", text)
	if err != nil {
		return 0, textNotTimeOfDay.NewError(text)
	}
	return t.Hour()*60 + t.Minute(), nil
}

// Contains reports whether the window contains the time. An invalid window contains none.
func (w *Window) Contains(t time.Time) bool {
	h, err := w.compile()
	return err == nil && h.contains(t) == Yes
}

func (h *compiledWindow) contains(t time.Time) Answer {
	if h.zone == nil {
		return Unknown
	}
	t = t.In(h.zone)
	day, now := t.Weekday(), t.Hour()*60+t.Minute()
	if h.startMinute < h.endMinute {
		return answerOf(h.days[day] && h.startMinute <= now && now < h.endMinute)
	}
	return answerOf(h.days[day] && now >= h.startMinute || h.days[(day+6)%7] && now < h.endMinute)
}
