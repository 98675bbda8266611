package printer

import (
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestLogRecordsBecomeSentences(t *testing.T) {
	var got []string
	log := SentenceLogger(slog.LevelInfo, func(_ time.Time, text string) { got = append(got, text) })
	log.Debug("release: migrated consumer groups")
	log.Info("release: waiting for the end of the deployment", "channel", "shop", "by", "ann")
	log.With("to", "chat").Warn("release: a message was not sent", "error", io.EOF, "id", 7)
	want := []string{"waiting for the end of the deployment (by ann)", "warning: a message was not sent (to chat, id 7): EOF"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestLongListsNeedVerbose(t *testing.T) {
	for _, tt := range []struct {
		lines     int
		isVerbose bool
		want      string
	}{{0, false, ""}, {3, false, "x\nx\nx\n"}, {4, false, "x\nx\n… and 2 more lines; -v shows them\n"}, {4, true, "x\nx\nx\nx\n"}} {
		var out strings.Builder
		writeAtMost(&out, 2, tt.isVerbose, func(out io.Writer) { fmt.Fprint(out, strings.Repeat("x\n", tt.lines)) })
		if out.String() != tt.want {
			t.Errorf("%+v: got %q", tt, out.String())
		}
	}
}
