package usage

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Annotations that control the help.
const (
	globalFlagsKey    = "bluegreen/global-flags" // of a command: the global flags that it uses
	waitFlagKey       = "bluegreen/wait"         // of a flag: it changes how a command waits for processes
	connectionFlagKey = "bluegreen/connection"   // of a global flag: it selects or configures Nacos
)

// ShowGlobalFlags makes the help of cmd list the named flags of the root command. All commands
// accept all of these flags, and list --output.
func ShowGlobalFlags(cmd *cobra.Command, names ...string) *cobra.Command {
	if cmd.Annotations == nil {
		cmd.Annotations = map[string]string{}
	}
	cmd.Annotations[globalFlagsKey] += " " + strings.Join(names, " ")
	return cmd
}

// UsesGlobalFlag reports whether the help of cmd lists a flag of the root command.
func UsesGlobalFlag(cmd *cobra.Command, name string) bool {
	return name == "output" || slices.Contains(strings.Fields(cmd.Annotations[globalFlagsKey]), name)
}

// MarkConnectionFlag makes the help of commands list a global flag by its name only. The topic
// connection describes it.
func MarkConnectionFlag(f *pflag.Flag) { f.Annotations = map[string][]string{connectionFlagKey: nil} }

func isConnectionFlag(f *pflag.Flag) bool {
	_, isMarked := f.Annotations[connectionFlagKey]
	return isMarked
}

// MarkWaitFlag makes the help list a flag under the heading for waits.
func MarkWaitFlag(f *pflag.Flag) { f.Annotations = map[string][]string{waitFlagKey: nil} }

func isWaitFlag(f *pflag.Flag) bool {
	_, isMarked := f.Annotations[waitFlagKey]
	return isMarked
}

// writeLocalFlags writes the flags of a command, and then those for waits.
func writeLocalFlags(b *strings.Builder, cmd *cobra.Command) {
	own := cmd.LocalFlags()
	writeSection(b, "Flags:", formatFlags(own, 0, func(f *pflag.Flag) bool { return !isWaitFlag(f) }))
	writeSection(b, "Flags for the waits for processes (the defaults suit most fleets):", formatFlags(own, 0, isWaitFlag))
}

// formatFlags returns the lines that describe the listed flags. They are wrapped at width, unless that is 0.
func formatFlags(flags *pflag.FlagSet, width int, isListed func(*pflag.Flag) bool) string {
	listed := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.VisitAll(func(f *pflag.Flag) {
		if !isListed(f) {
			return
		}
		plain := *f
		if f.Value.Type() == "bool" { // without its method IsBoolFlag, pflag adds no "[=true|false]" to the name
			plain.Value = struct{ pflag.Value }{f.Value}
		}
		listed.AddFlag(&plain)
	})
	return listed.FlagUsagesWrapped(width)
}

// formatHelp returns the help of a command, from the usage line on.
func formatHelp(cmd *cobra.Command) string {
	var b strings.Builder
	writeUsageAndExamples(&b, cmd)
	writeSubcommands(&b, cmd)
	writeLocalFlags(&b, cmd)
	writeGlobalFlags(&b, cmd)
	if cmd.HasAvailableSubCommands() {
		fmt.Fprintf(&b, "\nUse \"%s COMMAND --help\" for more information about a command.\n", cmd.CommandPath())
	}
	return b.String()
}

func writeUsageAndExamples(b *strings.Builder, cmd *cobra.Command) {
	if cmd.HasAvailableSubCommands() {
		fmt.Fprintf(b, "Usage:\n  %s COMMAND [flags]\n", cmd.CommandPath())
	} else {
		fmt.Fprintf(b, "Usage:\n  %s\n", cmd.UseLine())
	}
	writeSection(b, "Examples:", "  "+strings.ReplaceAll(cmd.Example, "\n", "\n  "))
}

// writeSection writes a title and a body, unless the body is empty.
func writeSection(b *strings.Builder, title, body string) {
	if body = strings.TrimRight(body, " \n"); body != "" {
		fmt.Fprintf(b, "\n%s\n%s\n", title, body)
	}
}

func writeSubcommands(b *strings.Builder, cmd *cobra.Command) {
	for _, group := range append(slices.Clone(cmd.Groups()), &cobra.Group{Title: "Available Commands:"}) {
		var rows strings.Builder
		for _, c := range commandsOf(cmd, group.ID) {
			rows.WriteString(FormatRow(fmt.Sprintf("  %-*s ", c.NamePadding(), c.Name()), c.Short))
		}
		writeSection(b, group.Title, rows.String())
	}
}

// commandsOf returns the subcommands that the help lists in a group.
func commandsOf(cmd *cobra.Command, groupID string) (listed []*cobra.Command) {
	for _, c := range cmd.Commands() {
		if c.GroupID == groupID && (c.IsAvailableCommand() || c.Name() == "help") {
			listed = append(listed, c)
		}
	}
	return listed
}

func writeGlobalFlags(b *strings.Builder, cmd *cobra.Command) {
	writeSection(b, "Global Flags:", formatFlags(cmd.InheritedFlags(), 0, func(f *pflag.Flag) bool {
		return UsesGlobalFlag(cmd, f.Name) && !isConnectionFlag(f)
	}))
	var connection []string
	cmd.InheritedFlags().VisitAll(func(f *pflag.Flag) {
		if UsesGlobalFlag(cmd, f.Name) && isConnectionFlag(f) {
			connection = append(connection, "--"+f.Name)
		}
	})
	const namesPerLine = 6
	var lines strings.Builder
	for names := range slices.Chunk(connection, namesPerLine) {
		lines.WriteString("  " + strings.Join(names, " ") + "\n")
	}
	writeSection(b, "Connection to Nacos (see bluegreen help connection):", lines.String())
}
