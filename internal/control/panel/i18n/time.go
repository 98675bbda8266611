package i18n

import (
	"fmt"
	"html/template"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Time renders a time in UTC. The browser converts it to the user's time zone.
func Time(t time.Time) template.HTML {
	if t.IsZero() {
		return "–"
	}
	return template.HTML(fmt.Sprintf(`<time datetime="%s">%s</time>`, t.UTC().Format(time.RFC3339), message.Stamp(t))) //nolint:gosec // made of a time alone
}

// WithTimes renders a text, and the times in it as [Time] does.
func WithTimes(text string) template.HTML {
	return template.HTML(message.ReplaceStamps(template.HTMLEscapeString(text), func(t time.Time) string { return string(Time(t)) })) //nolint:gosec // escaped
}
