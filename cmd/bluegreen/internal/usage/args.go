// Package usage checks command lines and writes the help of commands.
package usage

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
)

// ExactArgs returns a check that requires the named arguments. Its error names the first missing one.
func ExactArgs(names ...string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, got []string) error {
		switch {
		case len(got) < len(names):
			return exit.Usagef("%s: %s is missing", cmd.CommandPath(), names[len(got)])
		case len(got) > len(names):
			return exit.Usagef("%s: unexpected argument %q", cmd.CommandPath(), got[len(names)])
		}
		return nil
	}
}

// RequireFirstArg returns a check that requires the named argument and allows others, up to most in total.
func RequireFirstArg(name string, most int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, got []string) error {
		if len(got) == 0 {
			return exit.Usagef("%s: %s is missing", cmd.CommandPath(), name)
		}
		return AtMostArgs(most)(cmd, got)
	}
}

// AtMostArgs returns a check that allows up to n arguments.
func AtMostArgs(n int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, got []string) error {
		if len(got) > n {
			return exit.Usagef("%s: unexpected argument %q", cmd.CommandPath(), got[n])
		}
		return nil
	}
}

// AtLeastArgs returns a check that requires the named arguments and allows any number of others.
func AtLeastArgs(names ...string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, got []string) error {
		return ExactArgs(names...)(cmd, got[:min(len(names), len(got))])
	}
}

// RejectUnknownCommand returns an error if the argument of a command group is not one of its commands.
func RejectUnknownCommand(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return unknownCommandError(cmd, args[0])
	}
	return nil
}

// Placeholders returns the upper-case words of a usage line, without brackets.
func Placeholders(use string) []string {
	var words []string
	for word := range strings.FieldsSeq(use) {
		if word = strings.Trim(word, "[]"); word == strings.ToUpper(word) && !strings.HasPrefix(word, "-") {
			words = append(words, word)
		}
	}
	return words
}

// NewParentCommand returns a command that only has subcommands. Its help shows the first example of each.
func NewParentCommand(name, short string, subcommands ...*cobra.Command) *cobra.Command {
	var examples []string
	for _, c := range subcommands {
		first, _, _ := strings.Cut(c.Example, "\n")
		examples = append(examples, first)
	}
	cmd := &cobra.Command{
		Use: name, Short: short, Example: strings.Join(examples, "\n"), Args: RejectUnknownCommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(subcommands...)
	return cmd
}
