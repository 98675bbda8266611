//go:build unix

package shell

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// When the context ends, all processes that the command has started end, even if they ignore
// SIGTERM.
func TestCancelKillsChildProcesses(t *testing.T) {
	tier.Processes(t)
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
				ended <- Command{Line: tt.line, Stdout: w, Grace: tt.grace}.Run(ctx)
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

// The processes of a command end when the process that runs the command dies.
func TestCommandEndsWhenParentDies(t *testing.T) {
	tier.Processes(t)
	const lineEnv = "BLUEGREEN_TEST_LINE"
	if line := os.Getenv(lineEnv); line != "" {
		t.Fatal(Command{Line: line, Stdout: os.Stdout, Grace: time.Second}.Run(t.Context()))
	}
	for sig, line := range map[syscall.Signal]string{
		syscall.SIGKILL: `sh -c 'trap "" TERM; echo ready; sleep 1000' & wait`,
		syscall.SIGHUP:  `sh -c 'echo ready; exec sleep 1000' & wait`,
	} {
		t.Run(sig.String(), func(t *testing.T) {
			// Under nohup, the runner would inherit that SIGHUP is ignored. A handler is not inherited.
			hangups := make(chan os.Signal, 1)
			signal.Notify(hangups, syscall.SIGHUP)
			defer signal.Stop(hangups)
			runner := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestCommandEndsWhenParentDies$")
			runner.Env, runner.SysProcAttr = append(os.Environ(), lineEnv+"="+line), &syscall.SysProcAttr{Setpgid: true}
			out, err := runner.StdoutPipe()
			if err = errors.Join(err, runner.Start()); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = runner.Wait() })
			if text, err := bufio.NewReader(out).ReadString('\n'); text != "ready\n" {
				t.Fatalf("got %q, %v", text, err)
			}
			if err := syscall.Kill(-runner.Process.Pid, sig); err != nil {
				t.Fatal(err)
			}
			ended := make(chan error, 1)
			go func() { _, err := io.Copy(io.Discard, out); ended <- err }()
			if err := eventually.Received(t, "all processes of the command have ended", ended); err != nil {
				t.Error(err)
			}
		})
	}
}

// A service that a finished command has started continues to run.
func TestBackgroundProcessSurvives(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Close() }()
	file := t.TempDir() + "/continue"
	err = Command{Line: `(until [ -e "$FILE" ]; do sleep 0.05; done; echo alive) &`, Env: []string{"FILE=" + file}, Stdout: w}.Run(t.Context())
	if err = errors.Join(err, w.Close(), os.WriteFile(file, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	if text, err := io.ReadAll(r); string(text) != "alive\n" {
		t.Errorf("got %q, %v", text, err)
	}
}
