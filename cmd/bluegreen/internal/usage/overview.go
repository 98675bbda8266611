package usage

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
)

// screenWidth is the number of columns that the overview and the topics use.
const screenWidth = 80

// Topic is a text that the command help prints by its name.
type Topic struct {
	Name, Summary string
	Text          func(root *cobra.Command) string
}

// SetHelp gives root an overview of the first commands as its help, and all other commands their full help. It makes
// the command help, which root must have, print the topics too.
func SetHelp(root *cobra.Command, first []string, topics []Topic) {
	root.SetUsageFunc(func(cmd *cobra.Command) error {
		text := formatHelp(cmd)
		if cmd == root {
			text = formatOverview(root, first, topics)
		}
		_, err := io.WriteString(cmd.OutOrStderr(), text)
		return err
	})
	help, _, _ := root.Find([]string{"help"})
	help.Use, help.Short, help.Long = "help [COMMAND | TOPIC]", "Show the help of a command, or a topic", ""
	help.Run, help.RunE = nil, func(_ *cobra.Command, args []string) error { return printHelp(root, topics, args) }
	completeCommands := help.ValidArgsFunction
	help.ValidArgsFunction = func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		words, directive := completeCommands(cmd, args, prefix)
		for _, topic := range topics {
			if len(args) == 0 && strings.HasPrefix(topic.Name, prefix) {
				words = append(words, cobra.CompletionWithDesc(topic.Name, topic.Summary))
			}
		}
		return words, directive
	}
}

func printHelp(root *cobra.Command, topics []Topic, args []string) error {
	if cmd, _, err := root.Find(args); err == nil && (cmd != root || len(args) == 0) {
		cmd.InitDefaultHelpFlag()
		return cmd.Help()
	}
	var known []string
	for _, topic := range topics {
		if topic.Name == args[0] {
			_, err := fmt.Fprintln(root.OutOrStdout(), strings.TrimSpace(topic.Text(root)))
			return err
		}
		known = append(known, topic.Name)
	}
	return exit.Usagef("help: unknown command or topic %q%s", args[0], suggestSimilarWords(args[0], append(known, commandNames(root)...)))
}

func formatOverview(root *cobra.Command, first []string, topics []Topic) string {
	var b, commands, topicLines strings.Builder
	for _, name := range first {
		c, _, _ := root.Find([]string{name})
		commands.WriteString(FormatRow(fmt.Sprintf("  %-10s", c.Name()), c.Short))
	}
	for _, topic := range topics {
		topicLines.WriteString(FormatRow(fmt.Sprintf("  %s help %-13s", root.Name(), topic.Name), topic.Summary))
	}
	writeUsageAndExamples(&b, root)
	writeSection(&b, "Commands for a release by plan:", commands.String())
	writeSection(&b, "Flags:", formatFlags(root.LocalFlags(), screenWidth, func(f *pflag.Flag) bool {
		return root.PersistentFlags().Lookup(f.Name) == nil || UsesGlobalFlag(root, f.Name)
	}))
	writeSection(&b, "More help:", "  "+root.Name()+" help COMMAND      one command, with its flags and examples\n"+topicLines.String())
	return b.String()
}

// DescribeCommands returns the commands of root with their summaries, and its flags apart from the connection.
func DescribeCommands(root *cobra.Command) string {
	var b strings.Builder
	writeSubcommands(&b, root)
	root.InitDefaultHelpFlag()
	writeSection(&b, "Flags:", formatFlags(root.LocalFlags(), screenWidth, func(f *pflag.Flag) bool { return !isConnectionFlag(f) }))
	return b.String()
}

// DescribeConnectionFlags returns the flags that [MarkConnectionFlag] has marked.
func DescribeConnectionFlags(root *cobra.Command) string {
	return formatFlags(root.LocalFlags(), screenWidth, isConnectionFlag)
}

// FormatRow returns a label and a text next to it. The text continues in its column if the screen is too narrow.
func FormatRow(label, text string) string {
	var b strings.Builder
	line := label
	for word := range strings.FieldsSeq(text) {
		if len(line)+len(word) > screenWidth {
			b.WriteString(strings.TrimRight(line, " ") + "\n")
			line = strings.Repeat(" ", len(label))
		}
		line += word + " "
	}
	return b.String() + strings.TrimRight(line, " ") + "\n"
}
