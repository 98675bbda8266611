package main

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// commandRunner runs command lines against real servers, each with the same additional flags.
type commandRunner struct {
	t     *testing.T
	flags []string
}

func (c commandRunner) run(line string) (code int, stdout, stderr string) {
	var out, errs safeBuffer
	began := time.Now()
	code = cli.Run(c.t.Context(), cli.Environment{Out: &out, Err: &errs}, append(append(strings.Fields(line), c.flags...), "--by", "ann@desk"))
	c.t.Logf("%s  %s", time.Since(began).Round(time.Millisecond), line)
	return code, out.String(), errs.String()
}

// expect runs a command line and checks its exit code and output.
func (c commandRunner) expect(line string, want int, words ...string) string {
	c.t.Helper()
	code, out, errs := c.run(line)
	if code != want {
		c.t.Errorf("bluegreen %s: exit %d, want %d\n%s%s", line, code, want, out, errs)
	}
	for _, w := range words {
		if !strings.Contains(out+errs, w) {
			c.t.Errorf("bluegreen %s: want %q in\n%s%s", line, w, out, errs)
		}
	}
	return out
}

// runUntil repeats a command line until right accepts its exit code and output. Use it if other
// processes must follow first.
func (c commandRunner) runUntil(line, what string, right func(code int, said string) bool) {
	c.t.Helper()
	eventually.NoError(c.t, what, func() error {
		code, out, errs := c.run(line)
		if !right(code, out+errs) {
			return fmt.Errorf("exit %d: %s%s", code, out, errs)
		}
		return nil
	})
}

// matchesExitAndWords returns a condition for [console.comes]: the exit code, and words in the output.
func matchesExitAndWords(want int, words ...string) func(int, string) bool {
	return func(code int, said string) bool {
		return code == want && !slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(said, w) })
	}
}

// helperEnv is the environment variable that contains the test which a test binary must run as a
// helper process, and its arguments.
const helperEnv = "BLUE_GREEN_TEST_HELPER"

// startHelper runs a test of this binary in a helper process until the present test ends. Client
// libraries share state within a process, so the services must run in another process than the
// command, as in production.
func startHelper(t *testing.T, test, with string) {
	t.Helper()
	cmd := exec.Command(os.Args[0], "-test.run=^"+test+"$")
	cmd.Env = append(os.Environ(), helperEnv+"="+test+" "+with)
	until, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = until.Close()
		_ = cmd.Wait() // leaks of client libraries in the helper process are not checked
	})
}

// helperArguments returns the arguments of a test that runs in a helper process, and "" otherwise.
func helperArguments(t *testing.T) string {
	test, with, _ := strings.Cut(os.Getenv(helperEnv), " ")
	if test != t.Name() {
		return ""
	}
	return with
}

// awaitParentTestEnd blocks until the test that has started this process is over, or its process has ended.
func awaitParentTestEnd() { _, _ = io.Copy(io.Discard, os.Stdin) }
