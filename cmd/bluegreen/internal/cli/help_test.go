package cli

import (
	"errors"
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
)

func newTestRoot() *cobra.Command {
	return newRoot(printer.New(io.Discard, io.Discard, nil), Environment{})
}

func allCommands(cmd *cobra.Command) []*cobra.Command {
	all := []*cobra.Command{cmd}
	for _, c := range cmd.Commands() {
		all = append(all, allCommands(c)...)
	}
	return all
}

// splitShellWords splits a command line up to a comment, a redirection or a pipe.
func splitShellWords(line string) (words []string) {
	for _, word := range regexp.MustCompile(`"[^"]*"|\S+`).FindAllString(line, -1) {
		if strings.ContainsAny(word[:1], "#>|") {
			break
		}
		words = append(words, strings.Trim(word, `"`))
	}
	return words
}

func TestEachHelpHasExamplesThatParse(t *testing.T) {
	for _, c := range allCommands(newTestRoot()) {
		var help strings.Builder
		Run(t.Context(), Environment{Out: &help, Err: &help}, append(strings.Fields(c.CommandPath())[1:], "--help"))
		for example := range strings.SplitSeq(c.Example, "\n") {
			if !strings.HasPrefix(example, c.CommandPath()) || !strings.Contains(help.String(), "  "+example+"\n") {
				t.Errorf("%s: got the example %q, want one of this command in its help", c.CommandPath(), example)
				continue
			}
			cmd, args, err := newTestRoot().Find(splitShellWords(example)[1:])
			if err = errors.Join(err, cmd.ParseFlags(args)); err == nil {
				err = cmd.ValidateArgs(cmd.Flags().Args())
			}
			if err != nil {
				t.Errorf("%s: %v", example, err)
			}
			cmd.Flags().Visit(func(f *pflag.Flag) {
				if f.Hidden || cmd.InheritedFlags().Lookup(f.Name) != nil && !usage.UsesGlobalFlag(cmd, f.Name) {
					t.Errorf("%s: the help does not describe --%s", example, f.Name)
				}
			})
		}
	}
}

func TestHelpDescribesOnlyFlagsThatApply(t *testing.T) {
	for _, tt := range []struct {
		command, flag           string
		isDescribed, isAccepted bool
	}{
		{"get", "watch", true, true}, {"close", "linger", true, true}, {"close", "note", true, true},
		{"get", "note", false, true}, {"version", "nacos", false, true}, // flags of all commands
		{"get", "force", false, false}, {"get", "dead", false, false}, {"close", "abort-limit", false, false}, {"share", "quiet", false, false},
	} {
		code := Run(t.Context(), Environment{Out: io.Discard, Err: io.Discard}, []string{tt.command, "--" + tt.flag + "=0", "--help"})
		if got := strings.Contains(printHelp(t, tt.command, "--help"), "--"+tt.flag+" "); got != tt.isDescribed || (code == exit.OK) != tt.isAccepted {
			t.Errorf("%s --%s: got exit %d and described %t, want accepted %t and described %t", tt.command, tt.flag, code, got, tt.isAccepted, tt.isDescribed)
		}
	}
}

func printHelp(t *testing.T, args ...string) string {
	var out strings.Builder
	Run(t.Context(), Environment{Out: &out, Err: &out}, args)
	return out.String()
}

func TestOverviewHasTheCommandsOfAReleaseByPlan(t *testing.T) {
	help := printHelp(t, "--help")
	if lines := strings.Count(help, "\n"); lines > 48 || regexp.MustCompile(`.{81}`).MatchString(help) {
		t.Errorf("got %d lines, want at most 48 with 80 columns:\n%s", lines, help)
	}
	rows := regexp.MustCompile(`(?m)^  ([a-z-]+)  +[A-Z]`).FindAllStringSubmatch(help, -1)
	if len(rows) != 15 || rows[0][1] != "plan" || rows[2][1] != "status" {
		t.Errorf("got the commands %q, want 15 that begin with plan, apply and status", rows)
	}
}

func TestHelpCommandsNamesAllCommands(t *testing.T) {
	help := printHelp(t, "help", "commands")
	for _, c := range newTestRoot().Commands() {
		if !c.Hidden && !strings.Contains(help, "\n  "+c.Name()+" ") {
			t.Errorf("the help lacks the command %s", c.Name())
		}
	}
}

func TestHelpListsTheFlagsForWaitsApart(t *testing.T) {
	own, waits, _ := strings.Cut(printHelp(t, "apply", "--help"), "Flags for the waits")
	if !strings.Contains(own, "--replace  ") || strings.Contains(own, "--quiet") || !strings.Contains(waits, "--quiet") {
		t.Errorf("got\n%s\nand for the waits\n%s", own, waits)
	}
}
