package printer

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"time"
)

// SentenceLogger returns a logger for people at a terminal. It passes each record from the level on to write, as one
// sentence that begins with "warning" if it is one.
func SentenceLogger(level slog.Level, write func(at time.Time, text string)) *slog.Logger {
	return slog.New(sentenceHandler{level: level, write: write})
}

type sentenceHandler struct {
	level slog.Level
	write func(time.Time, string)
	attrs []slog.Attr
}

func (h sentenceHandler) Enabled(_ context.Context, level slog.Level) bool { return level >= h.level }

func (h sentenceHandler) WithGroup(string) slog.Handler { return h }

func (h sentenceHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	h.attrs = slices.Concat(h.attrs, attrs)
	return h
}

func (h sentenceHandler) Handle(_ context.Context, r slog.Record) error {
	text, cause := strings.TrimPrefix(r.Message, "release: "), ""
	if r.Level >= slog.LevelWarn {
		text = "warning: " + text
	}
	var details []string
	for _, a := range slices.AppendSeq(slices.Clone(h.attrs), r.Attrs) {
		switch a.Key {
		case "channel": // the command has named it
		case "error":
			cause = ": " + a.Value.String()
		default:
			details = append(details, a.Key+" "+a.Value.String())
		}
	}
	if len(details) > 0 {
		text += " (" + strings.Join(details, ", ") + ")"
	}
	h.write(r.Time, text+cause)
	return nil
}
