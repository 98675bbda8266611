package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/commands/instances"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/commands/jobs"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/commands/lint"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/commands/manual"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/commands/messages"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/commands/observe"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/commands/planning"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/commands/releases"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/commands/rules"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/commands/serve"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/commands/setup"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/commands/versionsets"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
)

// helpSections lists the groups of commands under their headings in the help.
var helpSections = []struct {
	title  string
	groups []commandGroup
}{
	{"Release by plan:", []commandGroup{planning.Commands, releases.Commands}},
	{"Release manually:", []commandGroup{manual.Commands}},
	{"Observe:", []commandGroup{observe.Commands, lint.Commands}},
	{"Traffic rules:", []commandGroup{rules.Commands}},
	{"Messages and jobs:", []commandGroup{messages.Commands, jobs.Commands}},
	{"Servers:", []commandGroup{serve.Commands}},
	{setupSectionTitle, []commandGroup{setup.Commands, instances.Commands, versionCommands}},
	{extraSectionTitle, []commandGroup{versionsets.Commands}},
}

// commandGroup returns the commands of one package.
type commandGroup func(*session.Globals) []*cobra.Command

const (
	setupSectionTitle = "Set up:"
	extraSectionTitle = "Extras:"
)

// firstCommands are all that a release by plan needs, in the order of need. The overview lists only these.
var firstCommands = []string{
	"plan", "apply", "status", "promote", "abort", "rollback", "pause", "resume", "retry", "run", "get", "report", "releases", "channel", "lint",
}

// extraCommands are listed as extras, which no release needs, although their packages belong to other sections.
var extraCommands = []string{"check-traces"}

// queuingCommands run a release or take users off bad code, so their output must not stop them. The other commands
// wait for their reader, and end with it.
var queuingCommands = []string{"apply", "config apply", "run", "rollback", "abort", "zero", "panel", "dev"}

const rootDescription = `bluegreen controls blue-green releases of microservices. It publishes traffic
rules in Nacos, one safe step at a time, and waits until all processes follow.

If a command was interrupted or timed out, run it again: it continues where it
stopped.`

const rootExamples = `bluegreen channel create checkout --services order,payment   # once
bluegreen plan release.yaml      # what would change, and the risks
bluegreen apply release.yaml     # release these services together
bluegreen status checkout        # trouble, progress, and what to do next`

func newRoot(out *printer.Printer, env Environment) *cobra.Command {
	var showVersion bool
	root := &cobra.Command{
		Use: "bluegreen", Short: "Control blue-green releases", Long: rootDescription, Example: rootExamples,
		SilenceErrors: true, SilenceUsage: true,
		Args: usage.RejectUnknownCommand,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if showVersion {
				return printVersion(out)
			}
			return cmd.Help()
		},
		PersistentPreRunE: func(cmd *cobra.Command, _ []string) error {
			if slices.Contains(queuingCommands, strings.TrimPrefix(cmd.CommandPath(), "bluegreen ")) {
				out.StartQueue()
				if env.OnQueue != nil {
					env.OnQueue(out.Stderr)
				}
			}
			return usage.CheckOneOf("-o", out.Format, printer.Formats)
		},
	}
	root.Flags().BoolVar(&showVersion, "version", false, "print the version")
	root.SetOut(out.Stdout)
	root.SetErr(out.Stderr)
	root.SetFlagErrorFunc(usage.FlagError)
	g := session.NewGlobals(root, out, env.Connect)
	g.Terminal, g.Commands = env.Terminal, env.Commands
	for _, section := range helpSections {
		root.AddGroup(&cobra.Group{ID: section.title, Title: section.title})
		for _, commands := range section.groups {
			for _, cmd := range commands(g) {
				cmd.GroupID = selectSection(cmd.Name(), section.title)
				root.AddCommand(cmd)
			}
		}
	}
	addCompletion(root, g)
	addHelpAndCompletionCommands(root)
	usage.SetHelp(root, firstCommands, helpTopics)
	usage.MakeFlagsLenient(root)
	return root
}

// selectSection returns the title under which the help lists a command.
func selectSection(command, packageSection string) string {
	if slices.Contains(extraCommands, command) {
		return extraSectionTitle
	}
	return packageSection
}

// addHelpAndCompletionCommands adds the commands help and completion, with examples.
func addHelpAndCompletionCommands(root *cobra.Command) {
	root.SetHelpCommandGroupID(setupSectionTitle)
	root.SetCompletionCommandGroupID(setupSectionTitle)
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	for _, cmd := range root.Commands() {
		switch cmd.Name() {
		case "help":
			cmd.Example = "bluegreen help channel create\nbluegreen help exit-codes"
		case "completion":
			cmd.Example = "bluegreen completion bash > /etc/bash_completion.d/bluegreen"
			for _, shell := range cmd.Commands() {
				shell.Example = shell.CommandPath()
			}
		}
	}
}
