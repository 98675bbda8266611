package timeline

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

var (
	eventSuspicion   = message.Declare("timeline.event.suspicion", "has a suspicion: %s")
	textOfBystander  = message.Declare("timeline.event.of-bystander", "this service has nothing to do with the release")
	eventExample     = message.Declare("timeline.event.example", "example: %s")
	eventNoSuspicion = message.Declare("timeline.event.no-suspicion", "no longer suspects %s")
)

// suspicionGap is how long a suspicion must be absent before it counts as dropped. Evidence near its threshold comes and goes.
const suspicionGap = 15 * time.Second

// SuspicionWatch follows the service that the verdict suspects. The zero value is ready.
type SuspicionWatch struct {
	// Found has the suspicions so far. The runner stores them with the next change of the release.
	Found []record.Suspicion

	service string // "": there is no suspicion
	seenAt  time.Time
}

// Observe returns an event if a verdict begins or ends a suspicion. h is nil while the colours are not compared.
func (w *SuspicionWatch) Observe(rec *record.Record, h *verdict.Health, table counts.Table, now time.Time) []Event {
	suspected := w.service
	switch {
	case rec.State.IsAsking, len(rec.ComparingGates()) == 0: // the question or the abort has the figures
		w.service = ""
	case h == nil:
	case len(h.Findings) > 0:
		f := h.Findings[0]
		if w.service, w.seenAt = f.Service, now; f.Service != suspected {
			s := newSuspicion(rec, f, table, now)
			w.Found = append(w.Found, s)
			return []Event{suspicionEvent(s)}
		}
	case suspected != "" && now.Sub(w.seenAt) >= suspicionGap:
		w.service = ""
		return []Event{newEvent(now, Gate, eventNoSuspicion.New(suspected))}
	}
	return nil
}

func newSuspicion(rec *record.Record, f verdict.Finding, table counts.Table, now time.Time) record.Suspicion {
	text := f.Message()
	if f.IsOfBystander {
		text = message.Join(text, textOfBystander.New())
	}
	s := record.Suspicion{At: now, Figures: text.Redact(record.TruncateReason)}
	if c := rec.CauseOf(f, table); c != nil && len(c.Examples) > 0 {
		s.Example = &c.Examples[0]
	}
	return s
}

func suspicionEvent(s record.Suspicion) Event {
	text := eventSuspicion.New(s.Figures)
	if s.Example != nil {
		text = message.Join(text, eventExample.New(s.Example.Text()))
	}
	return newEvent(s.At, Gate, text)
}
