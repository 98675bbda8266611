package printer

import (
	"fmt"
	"io"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Log writes events with their local time of day. A line with the date and the zone precedes the first event, and
// each one with another date or zone. One goroutine may use it at a time.
type Log struct {
	Out io.Writer

	dateAndZone string // of the last event
}

// WriteEvent writes an event as one line.
func (l *Log) WriteEvent(e timeline.Event) { l.WriteLine(e.At, e.By.String(), e.String()) }

// WriteLine writes the time, the actor and the text of an event.
func (l *Log) WriteLine(at time.Time, actor, text string) {
	at = at.In(time.Local)
	if dateAndZone := at.Format("2006-01-02 -07:00"); dateAndZone != l.dateAndZone {
		l.dateAndZone = dateAndZone
		fmt.Fprintf(l.Out, "events from %s:\n", LocalTimes(message.Stamp(at)))
	}
	fmt.Fprintf(l.Out, "%s  %-6s  %s\n", at.Format(time.TimeOnly), status.OneLine(actor), LocalTimes(status.OneLine(text)))
}
