package cli

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
)

var updateDocs = flag.Bool("update", false, "write the commands into docs/cli.md")

const (
	cliDocPath           = "../../../../docs/cli.md"
	generatedStartMarker = "<!-- commands: written by go test ./cmd/bluegreen/internal/cli -run TestReference -update -->"
	generatedEndMarker   = "<!-- end of commands -->"
)

// TestReference checks that docs/cli.md matches the commands.
func TestReference(t *testing.T) {
	for _, name := range []string{"BLUE_GREEN_AUTHOR", "BLUE_GREEN_ON_PUBLISH", "BLUE_GREEN_REGISTRY_NAMESPACE", "BLUE_GREEN_ROCKETMQ_NAMESRV", "NAMESRV_ADDR", "BLUE_GREEN_ROCKETMQ_ACCESS_KEY"} { // these are defaults of flags
		t.Setenv(name, "")
	}
	root := newTestRoot()
	root.PersistentFlags().Lookup("by").DefValue = "" // user@host
	want := generatedStartMarker + "\n\n" + formatExitCodeTable() + formatSharedFlagTables(root) + formatCommandReference(root) + generatedEndMarker
	text, err := os.ReadFile(cliDocPath)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, ok := strings.Cut(string(text), generatedStartMarker)
	_, after, closed := strings.Cut(rest, generatedEndMarker)
	if !ok || !closed {
		t.Fatalf("%s: want the lines %q and %q", cliDocPath, generatedStartMarker, generatedEndMarker)
	}
	if now := before + want + after; now != string(text) {
		if !*updateDocs {
			t.Fatalf("%s is out of date: go test ./cmd/bluegreen/internal/cli -run TestReference -update", cliDocPath)
		}
		if err := os.WriteFile(cliDocPath, []byte(now), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func formatExitCodeTable() string {
	var b strings.Builder
	b.WriteString("## Exit codes\n\n| code | meaning |\n|---|---|\n")
	for code, meaning := range exit.CodeDescriptions {
		fmt.Fprintf(&b, "| %d | %s |\n", code, meaning)
	}
	return b.String() + "\n"
}

// sharedWaitFlags returns the flags of all commands that wait. The reference lists them only once.
func sharedWaitFlags() *pflag.FlagSet {
	cmd, _, _ := newTestRoot().Find([]string{"run"})
	cmd.Flags().Lookup("verbose").Hidden, cmd.Flags().Lookup("fail-fast").Hidden = true, true
	return cmd.Flags()
}

func formatSharedFlagTables(root *cobra.Command) string {
	return "## Flags of all commands\n\n" + formatFlagTable(root.PersistentFlags(), nil) +
		"\n## Flags of commands that wait\n\n" + formatFlagTable(sharedWaitFlags(), nil) + "\n## Commands\n\n"
}

func formatCommandReference(cmd *cobra.Command) string {
	var b strings.Builder
	for _, c := range cmd.Commands() {
		if c.Name() == "help" || c.Hidden {
			continue
		}
		if c.HasSubCommands() {
			b.WriteString(formatCommandReference(c))
			continue
		}
		fmt.Fprintf(&b, "### %s\n\n%s\n\n", strings.TrimPrefix(c.CommandPath(), "bluegreen "), strings.TrimSpace(describeCommand(c)))
		if c.Parent().Name() != "completion" {
			fmt.Fprintf(&b, "```sh\n%s\n```\n\n", c.Example)
		}
		known := sharedWaitFlags()
		poll := c.Flags().Lookup("poll")
		common := poll != nil && len(poll.Annotations) > 0 // see usage.MarkWaitFlag
		if !common {
			known = nil
		}
		if table := formatFlagTable(c.LocalNonPersistentFlags(), known); table != "" {
			b.WriteString(table + "\n")
		}
		if common {
			var names []string
			c.Flags().VisitAll(func(f *pflag.Flag) {
				if isWaitFlag(known, f.Name) {
					names = append(names, "`--"+f.Name+"`")
				}
			})
			b.WriteString("[Flags for waits](#flags-of-commands-that-wait): " + strings.Join(names, ", ") + ".\n\n")
		}
	}
	return b.String()
}

// describeCommand returns the usage line and the description of a command.
func describeCommand(c *cobra.Command) string {
	use := "`" + strings.TrimSuffix(c.UseLine(), " [flags]") + "`: "
	text := c.Short
	if c.Long != "" && !strings.HasPrefix(c.Name(), "bash") && c.Parent().Name() != "completion" {
		text = c.Long
	}
	first, rest, _ := strings.Cut(text, "\n\n")
	out := use + strings.ReplaceAll(first, "\n", " ")
	for para := range strings.SplitSeq(rest, "\n\n") {
		if strings.HasPrefix(para, "  ") || strings.Contains(para, "\n  ") {
			out += "\n\n```text\n" + para + "\n```"
		} else if para != "" {
			out += "\n\n" + strings.ReplaceAll(para, "\n", " ")
		}
	}
	return out
}

func isWaitFlag(waits *pflag.FlagSet, name string) bool {
	f := waits.Lookup(name)
	return f != nil && !f.Hidden
}

// formatFlagTable lists the flags that are not in except.
func formatFlagTable(flags, except *pflag.FlagSet) string {
	var b strings.Builder
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Name == "help" || f.Hidden || except != nil && isWaitFlag(except, f.Name) {
			return
		}
		name := "`--" + f.Name + "`"
		if f.Shorthand != "" {
			name = "`-" + f.Shorthand + "`, " + name
		}
		value := f.DefValue
		if value == "false" || value == "[]" || value == "0" || value == "0s" {
			value = ""
		}
		if value != "" {
			value = "`" + value + "`"
		}
		fmt.Fprintf(&b, "| %s | %s | %s |\n", name, value, strings.ReplaceAll(f.Usage, "|", `\|`))
	})
	if b.Len() == 0 {
		return ""
	}
	return "| flag | default | |\n|---|---|---|\n" + b.String()
}
