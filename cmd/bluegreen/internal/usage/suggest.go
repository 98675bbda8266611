package usage

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// suggestSimilarWords suggests known words that are similar to an unknown word. It returns "" if there are
// none.
func suggestSimilarWords(word string, known []string) string {
	var near []string
	for _, k := range known {
		most := 1 + len(k)/4
		if word != "" && (value.EditDistance(word, k) <= most || len(word) > 2 && strings.HasPrefix(k, word)) {
			near = append(near, k)
		}
	}
	slices.SortStableFunc(near, func(x, y string) int { return value.EditDistance(word, x) - value.EditDistance(word, y) })
	if len(near) == 0 {
		return ""
	}
	if value.EditDistance(word, near[0]) == 1 { // a word at distance 1 excludes those at distance 2
		near = slices.DeleteFunc(near, func(k string) bool { return value.EditDistance(word, k) > 1 })
	}
	return "; did you mean " + strings.Join(near[:min(len(near), 3)], ", ") + "?"
}

// unknownCommandError returns the error for a word that is not a command of cmd.
func unknownCommandError(cmd *cobra.Command, word string) error {
	where := ""
	if cmd.HasParent() {
		where = cmd.Name() + ": "
	}
	return exit.Usagef("%sunknown command %q%s", where, word, suggestSimilarWords(word, commandNames(cmd)))
}

func commandNames(cmd *cobra.Command) []string {
	var names []string
	for _, c := range cmd.Commands() {
		if c.IsAvailableCommand() {
			names = append(names, c.Name())
		}
	}
	return names
}

// FlagError adds similar flags to the error for an unknown flag.
func FlagError(cmd *cobra.Command, err error) error {
	word, unknown := strings.CutPrefix(err.Error(), "unknown flag: --")
	if !unknown {
		return exit.Usagef("%s: %w", cmd.CommandPath(), err)
	}
	var names []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, "--"+f.Name) })
	return exit.Usagef("%s: %w%s", cmd.CommandPath(), err, suggestSimilarWords("--"+word, names))
}

// CheckOneOf returns an error if word is not in known.
func CheckOneOf(what, word string, known []string) error {
	if slices.Contains(known, word) {
		return nil
	}
	return exit.Usagef("%s %s: want %s%s", what, word, strings.Join(known, ", "), suggestSimilarWords(word, known))
}
