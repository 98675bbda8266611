package session

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
)

// Flags selects the shared flags that mean something to a command.
type Flags uint

// The shared flags, each named after its flag.
const (
	FlagBy Flags = 1 << iota
	FlagNote
	FlagOnPublish
	FlagDryRun

	// The flags from here on configure waits.
	FlagTimeout
	FlagForce
	FlagPoll
	FlagReplicas // also --replicas-hook
	FlagDead
	FlagAllowNeutral
	FlagMixedVersions
	FlagClientTimeout
	FlagSettle
	FlagQuiet
	FlagLinger
	FlagAbortLimit

	flagsEnd
)

// The usual sets of flags.
const (
	// ReadOnlyFlags is for a command that needs only the connection.
	ReadOnlyFlags Flags = 0
	// WriteFlags is for a command that changes a document.
	WriteFlags = FlagBy | FlagNote
	// ConvergeFlags is for a command that waits until all processes follow the rules.
	ConvergeFlags = FlagTimeout | FlagForce | FlagPoll | FlagReplicas | FlagDead
	// PublishFlags is for a command that changes the rules of a channel, and waits for the processes.
	PublishFlags = WriteFlags | FlagOnPublish | ConvergeFlags
	// CertifyFlags is for a command that certifies a colour as drained.
	CertifyFlags = FlagClientTimeout | FlagSettle | FlagQuiet
	// RunReleaseFlags is for a command that runs all steps of a release.
	RunReleaseFlags = WriteFlags | FlagOnPublish | allWaitFlags

	allWaitFlags = flagsEnd - FlagTimeout
)

// Bind adds the shared flags to a command, and makes the client follow their values. It returns cmd.
func (c *Client) Bind(cmd *cobra.Command, selected Flags) *cobra.Command {
	if selected&allWaitFlags != 0 {
		c.WaitFlags.defineFlags(cmd.Flags(), selected)
	}
	if selected&FlagDryRun != 0 {
		cmd.Flags().BoolVar(&c.IsDryRun, "dry-run", false, "publish nothing; show the documents that the command would write")
	}
	for name, uses := range map[string]Flags{"by": FlagBy, "note": FlagNote, "on-publish": FlagOnPublish, "hook-timeout": FlagOnPublish | FlagReplicas} {
		if selected&uses != 0 {
			usage.ShowGlobalFlags(cmd, name)
		}
	}
	c.Nacos.FlagSet().VisitAll(func(f *pflag.Flag) { usage.ShowGlobalFlags(cmd, f.Name) })
	cmd.PreRun = c.readCommandLine
	return cmd
}

// readCommandLine stores the channel of the command and the services that --replicas names.
func (c *Client) readCommandLine(cmd *cobra.Command, args []string) {
	c.WaitFlags.isQuietPeriodSet = cmd.Flags().Changed("quiet")
	c.WaitFlags.isClientTimeoutSet = cmd.Flags().Changed("client-timeout")
	if i := slices.Index(usage.Placeholders(cmd.Use), "CHANNEL"); 0 <= i && i < len(args) {
		c.channel = args[i]
	} else if f := cmd.Flags().Lookup("channel"); f != nil {
		c.channel = f.Value.String()
	}
	for _, item := range c.WaitFlags.Replicas {
		service, _, _ := strings.Cut(item, "=")
		service, _, _ = strings.Cut(service, "/")
		c.RequireServices("replicas", strings.TrimSpace(service))
	}
}
