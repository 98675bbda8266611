//go:build unix

package shell

import (
	"bufio"
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// When the context ends, all processes that the command has started end, even if they ignore
// SIGTERM.
func TestEndsWithItsChildren(t *testing.T) {
	const child = "sh -c 'echo ready; exec sleep 1000' & wait"
	for name, tt := range map[string]struct {
		line  string
		grace time.Duration
		says  string // output before the end
	}{
		"killed at once":     {"trap 'echo asked' TERM; " + child, 0, ""},
		"asked first":        {"trap 'echo asked; exit' TERM; " + child, time.Hour, "asked"},
		"a child that stays": {"sh -c 'trap \"\" TERM; echo ready; sleep 1000' & wait", 10 * time.Millisecond, ""},
	} {
		t.Run(name, func(t *testing.T) {
			r, w, err := os.Pipe()
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = r.Close() }()
			ctx, cancel := context.WithCancelCause(t.Context())
			stop := errors.New("aborted")
			ended := make(chan error, 1)
			go func() {
				ended <- Command{Line: tt.line, Out: w, Grace: tt.grace}.Run(ctx)
				_ = w.Close()
			}()
			// The output ends when the last process that can write to it has ended.
			said := make(chan string, 1)
			go func() {
				text := ""
				for lines := bufio.NewScanner(r); lines.Scan(); text += lines.Text() + "\n" {
					if lines.Text() == "ready" {
						cancel(stop)
					}
				}
				said <- text
			}()
			if err := eventually.Received(t, "the command has ended", ended); !errors.Is(err, stop) {
				t.Errorf("%v", err)
			}
			if text := eventually.Received(t, "all processes of the command have ended", said); !strings.Contains(text, tt.says) {
				t.Errorf("output %q, want %q", text, tt.says)
			}
		})
	}
}
