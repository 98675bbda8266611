package main

import (
	"bytes"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
)

// The help begins with the most important commands, and each command is in a group.
func TestHelp(t *testing.T) {
	var out bytes.Buffer
	if code := cli.Run(t.Context(), cli.Environment{Out: &out, Err: &out}, []string{"--help"}); code != exit.OK {
		t.Fatalf("exit %d: %s", code, &out)
	}
	at := 0
	for _, want := range []string{
		"\n  bluegreen channel create ", "\n  bluegreen apply ", "\n  bluegreen get ", "\n  bluegreen abort ",
		"\nStart with these:\n", "\n  abort ", "\n  apply ", "\n  channel ", "\n  get ", "\n  promote ", "\n  rollback ",
		"\nRelease by plan:\n", "\n  plan ", "\nRelease manually:\n", "\n  close ", "\nObserve:\n", "\n  explain ", "\nTraffic rules:\n", "\n  gray ",
		"\nMessages and jobs:\n", "\n  mq ", "\nSet up:\n", "\n  version ", "\nFlags:\n", "\nEnvironment", "\nExit codes:\n",
	} {
		next := strings.Index(out.String()[at:], want)
		if next < 0 {
			t.Fatalf("%q is missing, or at another place, in\n%s", want, &out)
		}
		at += next
	}
	if strings.Contains(out.String(), "Additional Commands") {
		t.Errorf("a command is in no group:\n%s", &out)
	}
	out.Reset()
	if code := cli.Run(t.Context(), cli.Environment{Out: &out, Err: &out}, []string{"close", "--help"}); code != exit.OK || strings.Contains(out.String(), "Exit codes") {
		t.Errorf("exit %d: the help of a command has that of all:\n%s", code, &out)
	}
}
