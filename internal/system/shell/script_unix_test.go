//go:build unix

package shell

import (
	"os"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

func TestBackgroundProcessCanWriteAfterTheCommand(t *testing.T) {
	tier.Processes(t)
	t.Chdir(t.TempDir())
	const service = `(while [ -e "$PWD/wait" ]; do sleep 0.05; done; head -c 1000000 /dev/zero && echo log >&2 && touch alive) &`
	if text, err := (Command{Line: "touch wait; " + service + " echo started"}).Output(t.Context()); err != nil || text != "started" {
		t.Errorf("got %q, %v; want started", text, err)
	}
	if err := os.Remove("wait"); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "the service has written more than a pipe holds", func() bool {
		_, err := os.Stat("alive")
		return err == nil
	})
}

func TestScriptWorksOrFailsWithItsCause(t *testing.T) {
	for name, tt := range map[string]struct {
		line, text string
		mode       os.FileMode
		want       string // the end of the error
	}{
		"much output":         {"./s", "head -c 50000000 /dev/zero\n", 0o700, ""},
		"reads all input":     {"./s", "cat\n", 0o700, ""},
		"through a shell":     {"sh s", "true\n", 0o600, ""},
		"asks a question":     {"./s", "set -e\nread answer\n", 0o700, "its input is empty and it has no terminal; make it run without questions)"},
		"reads a file":        {"./s", "read line <s\nexit 3\n", 0o700, "exit status 3"},
		"no run bit":          {"./s v2", "true\n", 0o600, "run chmod +x ./s, and commit that)"},
		"Windows line ends":   {"./s", "#!/bin/sh\r\ntrue\r\n", 0o700, "(CRLF); convert them to LF)"},
		"the same in a shell": {"sh s", "set -e\r\ntrue\r\n", 0o600, "(CRLF); convert them to LF)"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			if err := os.WriteFile("s", []byte(tt.text), tt.mode); err != nil {
				t.Fatal(err)
			}
			_, err := Command{Line: tt.line}.Output(t.Context())
			if (err == nil) != (tt.want == "") || err != nil && !strings.HasSuffix(err.Error(), tt.want) {
				t.Errorf("got %v, want %q", err, tt.want)
			}
		})
	}
}
