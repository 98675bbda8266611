//go:build unix

package cli

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
)

func TestQueuingCommandsExist(t *testing.T) {
	root := newRoot(printer.New(os.Stdout, os.Stderr, nil), Environment{})
	for _, name := range queuingCommands {
		if cmd, _, err := root.Find(strings.Fields(name)); err != nil || cmd.CommandPath() != "bluegreen "+name {
			t.Errorf("there is no command %q: %v", name, err)
		}
	}
}

// A runner outlives the reader of its output, and its scripts keep the default for SIGPIPE. Other commands end with
// their reader.
func TestBrokenPipe(t *testing.T) {
	const (
		lineVariable = "BLUE_GREEN_TEST_LINE"
		bySignal     = -1
	)
	if line := os.Getenv(lineVariable); line != "" {
		os.Args = strings.Fields(line)
		code := Main()
		if exec.CommandContext(t.Context(), "sh", "-c", "kill -PIPE $$").Run() == nil {
			code = exit.OK
		}
		os.Exit(code)
	}
	for line, want := range map[string]int{"bluegreen run shop -o none": exit.Usage, "bluegreen get shop -o none": bySignal} {
		reader, writer, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestBrokenPipe$")
		cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), lineVariable+"="+line), writer, writer
		err = errors.Join(reader.Close(), cmd.Run(), writer.Close())
		if got := cmd.ProcessState.ExitCode(); got != want {
			t.Errorf("%s: got the exit code %d (%v), want %d", line, got, err, want)
		}
	}
}
