package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/commands/instances"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/commands/jobs"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/commands/lint"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/commands/manual"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/commands/messages"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/commands/observe"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/commands/preview"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/commands/release"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/commands/rules"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/commands/serve"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/commands/setup"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/commands/versionsets"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
)

// helpSections lists the groups of commands under their headings in the help.
var helpSections = []struct {
	title  string
	groups []commandGroup
}{
	{"Release by plan:", []commandGroup{preview.Commands, release.Commands}},
	{"Release manually:", []commandGroup{manual.Commands}},
	{"Observe:", []commandGroup{observe.Commands, lint.Commands}},
	{"Traffic rules:", []commandGroup{rules.Commands}},
	{"Messages and jobs:", []commandGroup{messages.Commands, jobs.Commands, versionsets.Commands}},
	{"Servers:", []commandGroup{serve.Commands}},
	{setupSectionTitle, []commandGroup{setup.Commands, instances.Commands, versionCommands}},
}

// commandGroup returns the commands of one package.
type commandGroup func(*session.Globals) []*cobra.Command

const (
	firstSectionTitle = "Start with these:"
	setupSectionTitle = "Set up:"
)

// firstCommands are all that a first release needs. The help lists them before the others.
var firstCommands = []string{"channel", "apply", "get", "promote", "abort", "rollback"}

const rootDescription = `bluegreen controls blue-green releases of microservices. It publishes the traffic rules in
Nacos, one safe step at a time, and waits after each step until all processes follow the new rules.

If a command was interrupted or timed out, run it again: it continues where it stopped.`

const rootExamples = `bluegreen channel create checkout --services order,payment   # services that are released together
bluegreen apply release.yaml                                 # run the release
bluegreen get checkout --watch                               # watch its progress
bluegreen promote checkout                                   # continue when it waits for you
bluegreen abort checkout                                     # all traffic to the old code at once
bluegreen rollback checkout                                  # the old code on both colours, from any state`

const rootHelpFooter = `Results go to the standard output, progress and errors to the standard error.
With -o json or yaml the output is one value (with --watch: one per change), also
when the command fails: {"error": "…", "exit": 3, "holds": […]}.

Environment (flags take precedence; services with the SDK read the same variables):
  BLUE_GREEN_NACOS_ADDR          host:port[,host:port]; or _ENDPOINT of an address server
  BLUE_GREEN_NACOS_NAMESPACE     namespace id
  BLUE_GREEN_NACOS_GROUP         group of rules and reports
  BLUE_GREEN_NACOS_USERNAME      user, with _PASSWORD
  BLUE_GREEN_NACOS_ACCESS_KEY    access key, with _SECRET_KEY
  BLUE_GREEN_NACOS_RAM           true: credentials or role from ALIBABA_CLOUD_*
  BLUE_GREEN_NACOS_TLS           true or false, with _TLS_CA, _TLS_CERT, _TLS_KEY, _TLS_INSECURE
  BLUE_GREEN_NACOS_SCHEME        scheme of the HTTP port: http or https
  BLUE_GREEN_NACOS_CONTEXT_PATH  context path of the HTTP port
  BLUE_GREEN_NACOS_TIMEOUT       timeout of one request, such as 3s
  BLUE_GREEN_NACOS_CACHE_DIR     cache directory of the Nacos client; _LOG_DIR for its log
  BLUE_GREEN_REGISTRY_NAMESPACE  namespace id where services register
  BLUE_GREEN_ROCKETMQ_NAMESRV    host:port[,host:port] of RocketMQ's name servers; or NAMESRV_ADDR
  BLUE_GREEN_ROCKETMQ_ACCESS_KEY RocketMQ access key, with _SECRET_KEY
  BLUE_GREEN_AUTHOR              author of changes
  BLUE_GREEN_ON_PUBLISH          shell command to run after each publish`

func newRoot(out *printer.Printer, open connect.Opener) *cobra.Command {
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
		PersistentPreRunE: func(*cobra.Command, []string) error { return usage.CheckOneOf("-o", out.Format, printer.Formats) },
	}
	root.Flags().BoolVar(&showVersion, "version", false, "print the version")
	root.SetOut(out.Stdout)
	root.SetErr(out.Stderr)
	root.SetFlagErrorFunc(usage.FlagError)
	root.SetUsageFunc(usage.WriteHelp)
	usage.SetFooter(root, rootHelpFooter+"\n\nExit codes:\n"+listExitCodes())
	g := session.NewGlobals(root, out, open)
	root.AddGroup(&cobra.Group{ID: firstSectionTitle, Title: firstSectionTitle})
	for _, section := range helpSections {
		root.AddGroup(&cobra.Group{ID: section.title, Title: section.title})
		for _, commands := range section.groups {
			for _, cmd := range commands(g) {
				if cmd.GroupID = section.title; slices.Contains(firstCommands, cmd.Name()) {
					cmd.GroupID = firstSectionTitle
				}
				root.AddCommand(cmd)
			}
		}
	}
	addCompletion(root, g)
	addHelpAndCompletionCommands(root)
	usage.MakeFlagsLenient(root)
	return root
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
			cmd.Example = "bluegreen help channel create"
		case "completion":
			cmd.Example = "bluegreen completion bash > /etc/bash_completion.d/bluegreen"
			for _, shell := range cmd.Commands() {
				shell.Example = shell.CommandPath()
			}
		}
	}
}

func listExitCodes() string {
	var b strings.Builder
	for code, meaning := range exit.CodeDescriptions {
		fmt.Fprintf(&b, "  %2d  %s\n", code, meaning)
	}
	return strings.TrimSuffix(b.String(), "\n")
}
