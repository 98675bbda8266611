package shell

import (
	"cmp"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// plainWord matches a word that the shell does not expand, and that is no option or assignment.
var plainWord = regexp.MustCompile(`^[\w./][\w./+-]*$`)

// interpreters lists the programs whose first argument is a script.
var interpreters = []string{"sh", "bash", "dash", "zsh", "python", "python3", "perl", "ruby"}

// Check returns an error if a command line certainly cannot start here: its first program, or the
// script of an interpreter, is missing. Check does not run the command.
func Check(ctx context.Context, line string) error {
	words := strings.Fields(line)
	if len(words) == 0 || !plainWord.MatchString(words[0]) {
		return nil
	}
	if strings.Contains(words[0], "/") {
		if _, err := exec.LookPath(words[0]); err != nil {
			return textScriptUnusable.NewError(words[0], errors.Unwrap(err))
		}
	} else if err := (Command{Line: "command -v " + words[0]}).Run(ctx); err != nil { // the shell also knows its own commands
		return cmp.Or(context.Cause(ctx), textProgramMissing.NewError(words[0]))
	}
	if len(words) > 1 && slices.Contains(interpreters, filepath.Base(words[0])) && plainWord.MatchString(words[1]) {
		if _, err := os.Stat(words[1]); err != nil {
			return textScriptMissing.NewError(err)
		}
	}
	return nil
}
