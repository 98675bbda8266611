package manual

import (
	"context"
	"math"
	"strings"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func newActivateCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var release sdk.Release
	var stable string
	cmd := &cobra.Command{
		Use: "activate CHANNEL", Short: "Begin a release: from now on each request stays on one colour",
		Example: "bluegreen activate checkout --release 2026-11-21-a --stable green",
		Args:    usage.ExactArgs("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if stable != "" {
				color, err := input.ParseColor(stable)
				if err != nil {
					return err
				}
				release.Stable = color
			}
			return client.ChangeChannel(cmd.Context(), func(s *store.Store) (store.Doc, error) {
				return s.Activate(cmd.Context(), args[0], release)
			})
		},
	}
	cmd.Flags().StringVar(&release.ID, "release", "", "name of the release")
	cmd.Flags().StringVar(&stable, "stable", "", "colour that keeps the old code until the end")
	return client.Bind(cmd, session.PublishFlags|session.FlagDryRun|session.FlagAllowNeutral|session.FlagMixedVersions|session.FlagClientTimeout|session.FlagSettle)
}

func newOpenCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	return client.Bind(&cobra.Command{
		Use: "open CHANNEL COLOUR", Short: "Register the instances of a colour again, still without traffic",
		Example: "bluegreen open checkout blue",
		Args:    usage.ExactArgs("CHANNEL", "COLOUR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			color, err := input.ParseColor(args[1])
			if err != nil {
				return err
			}
			return client.ChangeChannel(cmd.Context(), func(s *store.Store) (store.Doc, error) { return s.Open(cmd.Context(), args[0], color) })
		},
	}, session.PublishFlags|session.FlagDryRun|session.FlagAllowNeutral|session.FlagMixedVersions|session.FlagQuiet)
}

func newShareCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	return client.Bind(&cobra.Command{
		Use: "share CHANNEL blue=N green=M", Short: "Split new requests between the colours",
		Example: "bluegreen share checkout blue=1 green=99\nbluegreen share checkout 1:1",
		Args: func(cmd *cobra.Command, got []string) error {
			if len(got) == 0 {
				return exit.Usagef("%s: CHANNEL is missing", cmd.CommandPath())
			}
			_, err := parseShare(got[1:])
			return err
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			share, err := parseShare(args[1:])
			if err != nil {
				return err
			}
			return client.ChangeChannel(cmd.Context(), func(s *store.Store) (store.Doc, error) { return s.Share(cmd.Context(), args[0], share) })
		},
	}, session.PublishFlags|session.FlagDryRun|session.FlagMixedVersions)
}

// parseShare parses blue=1 green=99, or 1:99.
func parseShare(items []string) (sdk.PerColor[int], error) {
	var share sdk.PerColor[int]
	items = value.Names(strings.Join(items, " "))
	if len(items) == 1 {
		if b, g, found := strings.Cut(items[0], ":"); found {
			items = []string{"blue=" + b, "green=" + g}
		}
	}
	if len(items) != 2 {
		return share, exit.Usagef("want both shares, such as blue=1 green=99 or 1:99")
	}
	seen := map[sdk.Color]bool{}
	for _, item := range items {
		name, text, _ := strings.Cut(item, "=")
		color, err := input.ParseColor(name)
		if err != nil {
			return share, err
		}
		n, err := value.Whole(text)
		if err != nil {
			return share, exit.Usagef("share of %s: %w; shares are relative: blue=1 green=199 gives blue 0.5 %%", color, err)
		}
		if n < 0 || n > math.MaxInt32 || seen[color] {
			return share, exit.Usagef("share %q: want each colour once with a number", item)
		}
		seen[color] = true
		share = share.With(color, int(n))
	}
	return share, nil
}

func newCloseCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	return client.Bind(&cobra.Command{
		Use: "close CHANNEL COLOUR", Short: "Drain a colour and issue its drain certificate",
		Long: `This command drains a colour. It stops new requests, moves consumer groups and jobs to the other
colour, waits until nothing is in flight, and removes the instances from the registry. After
each step it waits for all processes. It prints the certificate; you can then restart the
processes of the colour.`,
		Example: "bluegreen close checkout blue\nbluegreen close checkout blue --replicas order=2 --timeout 5m",
		Args:    usage.ExactArgs("CHANNEL", "COLOUR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			color, err := input.ParseColor(args[1])
			if err != nil {
				return err
			}
			return client.WithStore(cmd.Context(), func(s *store.Store, _ *connect.Connection) error {
				warnAboutInconsistentSubscriptions(cmd.Context(), g.Out, s, args[0])
				cert, err := s.Close(cmd.Context(), args[0], color)
				if err != nil {
					return err
				}
				return g.Out.PrintCertificate(cert)
			})
		},
	}, session.PublishFlags|session.FlagDryRun|session.CertifyFlags|session.FlagAllowNeutral|session.FlagMixedVersions|session.FlagLinger)
}

// warnAboutInconsistentSubscriptions prints the topics that only some members of a consumer group subscribe to. Messages
// of such a topic wait.
func warnAboutInconsistentSubscriptions(ctx context.Context, out *printer.Printer, s *store.Store, channel string) {
	rules, err := s.Rules(ctx)
	if err != nil || rules.Channel(channel) == nil {
		return // the step itself reports the error
	}
	agents, _ := s.ChannelReports(ctx, rules.Channel(channel))
	for _, u := range handover.FindUneven(agents, rules.Channel(channel).Services) {
		out.Logf("%s: %s\n", u.Service, u)
	}
}

func newFinishCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	cmd := &cobra.Command{
		Use: "finish CHANNEL", Short: "End a release: traffic is split evenly and requests no longer stay on a colour",
		Example: "bluegreen finish checkout",
		Args:    usage.ExactArgs("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return client.ChangeChannel(cmd.Context(), func(s *store.Store) (store.Doc, error) { return s.Finish(cmd.Context(), args[0]) })
		},
	}
	return client.Bind(cmd, session.PublishFlags|session.FlagDryRun|session.FlagMixedVersions)
}

func newUndoCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var revision int64
	cmd := &cobra.Command{
		Use: "undo CHANNEL", Short: "Publish the rules of an earlier revision again",
		Long: `This command publishes the shares, entry rules, key and whenEmpty of an earlier revision as a
new revision; if the channel has no release, it also restores the services. It is refused if the
change needs more than one publish: if a colour would join or leave, or if a release would begin
or end. "bluegreen history CHANNEL" lists the revisions.`,
		Example: "bluegreen undo checkout\nbluegreen undo checkout --to-revision 17",
		Args:    usage.ExactArgs("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if revision < 0 {
				return exit.Usagef("--to-revision %d: want a revision that bluegreen history lists", revision)
			}
			return client.ChangeChannel(cmd.Context(), func(s *store.Store) (store.Doc, error) { return s.Undo(cmd.Context(), args[0], revision) })
		},
	}
	cmd.Flags().Int64Var(&revision, "to-revision", 0, "revision to restore; 0: the latest revision whose rules differ from the current rules")
	return client.Bind(cmd, session.PublishFlags|session.FlagDryRun)
}
