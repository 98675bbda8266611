package usage

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Annotations that control the help.
const (
	globalFlagsKey    = "bluegreen/global-flags" // of a command: the global flags that it uses
	footerKey         = "bluegreen/footer"       // of a command: the last part of its help
	connectionFlagKey = "bluegreen/connection"   // of a global flag: it selects or configures Nacos
)

// ShowGlobalFlags makes the help of cmd list the named flags of the root command. All commands
// accept all of these flags, and list --output.
func ShowGlobalFlags(cmd *cobra.Command, names ...string) *cobra.Command {
	setAnnotation(cmd, globalFlagsKey, strings.Join(append(strings.Fields(cmd.Annotations[globalFlagsKey]), names...), " "))
	return cmd
}

// UsesGlobalFlag reports whether the help of cmd lists a flag of the root command.
func UsesGlobalFlag(cmd *cobra.Command, name string) bool {
	return name == "output" || slices.Contains(strings.Fields(cmd.Annotations[globalFlagsKey]), name)
}

// MarkConnectionFlag makes the help of commands list a global flag by its name only. The help of the
// root command describes it.
func MarkConnectionFlag(f *pflag.Flag) { f.Annotations = map[string][]string{connectionFlagKey: nil} }

// SetFooter sets the last part of the help of cmd.
func SetFooter(cmd *cobra.Command, text string) { setAnnotation(cmd, footerKey, text) }

func setAnnotation(cmd *cobra.Command, key, value string) {
	if cmd.Annotations == nil {
		cmd.Annotations = map[string]string{}
	}
	cmd.Annotations[key] = value
}

// WriteHelp writes the help of a command, from the usage line on.
func WriteHelp(cmd *cobra.Command) error {
	var b strings.Builder
	if cmd.HasAvailableSubCommands() {
		fmt.Fprintf(&b, "Usage:\n  %s COMMAND [flags]\n", cmd.CommandPath())
	} else {
		fmt.Fprintf(&b, "Usage:\n  %s\n", cmd.UseLine())
	}
	writeSection(&b, "Examples:", "  "+strings.ReplaceAll(cmd.Example, "\n", "\n  "))
	for _, group := range append(slices.Clone(cmd.Groups()), &cobra.Group{Title: "Available Commands:"}) {
		writeSection(&b, group.Title, listSubcommands(cmd, group.ID))
	}
	writeSection(&b, "Flags:", cmd.LocalFlags().FlagUsages())
	writeGlobalFlags(&b, cmd)
	if cmd.HasAvailableSubCommands() {
		fmt.Fprintf(&b, "\nUse \"%s COMMAND --help\" for more information about a command.\n", cmd.CommandPath())
	}
	if footer := cmd.Annotations[footerKey]; footer != "" {
		fmt.Fprintf(&b, "\n%s\n", footer)
	}
	_, err := io.WriteString(cmd.OutOrStderr(), b.String())
	return err
}

// writeSection writes a title and a body, unless the body is empty.
func writeSection(b *strings.Builder, title, body string) {
	if body = strings.TrimRight(body, " \n"); body != "" {
		fmt.Fprintf(b, "\n%s\n%s\n", title, body)
	}
}

func listSubcommands(cmd *cobra.Command, groupID string) string {
	var b strings.Builder
	for _, c := range cmd.Commands() {
		if c.GroupID == groupID && (c.IsAvailableCommand() || c.Name() == "help") {
			fmt.Fprintf(&b, "  %-*s %s\n", c.NamePadding(), c.Name(), c.Short)
		}
	}
	return b.String()
}

func writeGlobalFlags(b *strings.Builder, cmd *cobra.Command) {
	described := pflag.NewFlagSet("", pflag.ContinueOnError)
	var connection []string
	cmd.InheritedFlags().VisitAll(func(f *pflag.Flag) {
		switch _, isConnection := f.Annotations[connectionFlagKey]; {
		case !UsesGlobalFlag(cmd, f.Name):
		case isConnection:
			connection = append(connection, "--"+f.Name)
		default:
			described.AddFlag(f)
		}
	})
	writeSection(b, "Global Flags:", described.FlagUsages())
	const namesPerLine = 6
	var lines strings.Builder
	for names := range slices.Chunk(connection, namesPerLine) {
		lines.WriteString("  " + strings.Join(names, " ") + "\n")
	}
	writeSection(b, "Connection to Nacos (see bluegreen --help):", lines.String())
}
