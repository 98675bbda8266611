// Package messages has the command mq, which migrates subscriptions between consumer groups.
package messages

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/migration"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
)

// Commands returns the commands of this group.
func Commands(g *session.Globals) []*cobra.Command {
	return []*cobra.Command{usage.NewParentCommand("mq", "Migrate subscriptions from one consumer group to one for each colour, and back",
		newStatusCommand(g),
		newMigrationStepCommand(g, "prepare", "Create a consumer group for each colour, and wait until consumers have joined", prepareHelp, (*handover.Handover).Prepare),
		newMigrationStepCommand(g, "commit", "Route new messages to the groups by colour", commitHelp, (*handover.Handover).Commit),
		newMigrationStepCommand(g, "rekey", "Route messages by the colours of another channel", rekeyHelp, (*handover.Handover).Rekey),
		newMigrationStepCommand(g, "retire", "Return to the base consumer group, and delete the coloured groups when they are empty", retireHelp, (*handover.Handover).Retire),
		newLanesCommand(g),
		newReplayCommand(g),
	)}
}

const prepareHelp = `This command creates a consumer group for each colour next to the base group of every
subscription. Their offsets are set so that no message is missed. It then waits until the
processes have joined the groups. The base group still handles all messages. The command also
waits while a base group has a member without the SDK, because that member would continue to
handle every message. Ordered and broadcasting consumers keep their one group.`

const commitHelp = `This command routes new messages to the groups by their colour in CHANNEL, for all subscriptions
at once. All of them must be prepared. It waits until every group has members and all processes
follow, and names what is missing.`

const rekeyHelp = `This command is for services that have moved to another channel. From now on, the colour of a
message in CHANNEL selects its group.`

const retireHelp = `This command routes new messages to the base groups. It waits until the coloured groups have no
message left in their queues, for a retry, or with a delay. Then their members leave. With
delayed messages this takes as long as the delay; run the command again to continue.

It refuses to delete a group with dead letters: if you sent them again later, no group would
handle them.

It also ends the migrations of services that have left CHANNEL and are in no other channel. A
group without consumers does not become empty; end it with --discard-backlog.`

// migrationOperation is a method of [handover.Handover] that changes or reads subscriptions.
type migrationOperation func(*handover.Handover, context.Context, handover.Target) ([]handover.Status, error)

// newOperationCommand returns a command that applies an operation to the selected subscriptions of
// a channel, and prints their state.
func newOperationCommand(client *session.Client, name string, f *migration.Flags, do migrationOperation) *cobra.Command {
	var target handover.Target
	cmd := &cobra.Command{
		Use:     name + " CHANNEL",
		Example: fmt.Sprintf("bluegreen mq %[1]s checkout\nbluegreen mq %[1]s checkout --service order --name-server mq1:9876", name),
		Args:    usage.ExactArgs("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			target.Channel = args[0]
			client.RequireServices("service", target.Services...)
			return client.WithStore(cmd.Context(), func(s *store.Store, conn *connect.Connection) error {
				return migration.WithBrokers(client, s, conn, f, func(h *handover.Handover) error {
					all, err := do(h, cmd.Context(), target)
					if err != nil {
						return err
					}
					return printSubscriptions(client.Out, all)
				})
			})
		},
	}
	addTargetFlags(cmd, &target)
	return cmd
}

func addTargetFlags(cmd *cobra.Command, target *handover.Target) {
	cmd.Flags().StringSliceVar(&target.Services, "service", nil, "only these services of the channel (default: all)")
	cmd.Flags().StringSliceVar(&target.Groups, "consumer-group", nil, "only these base consumer groups (default: all)")
}

func newMigrationStepCommand(g *session.Globals, name, short, long string, step migrationOperation) *cobra.Command {
	client := g.NewClient()
	var f migration.Flags
	cmd := newOperationCommand(client, name, &f, step)
	cmd.Short, cmd.Long = short, long
	f.AddBrokerFlags(cmd.Flags())
	f.AddTimeoutFlag(cmd.Flags())
	if name == "retire" {
		f.AddDeadLettersFlag(cmd.Flags())
		cmd.Flags().BoolVar(&f.DiscardsBacklog, "discard-backlog", false, "end subscriptions without consumers, and give up the messages in their coloured groups")
		cmd.Flags().DurationVar(&f.MaxSendDelay, "settle", handover.DefaultSettle, "longest time that a message needs to reach a broker")
	}
	return client.Bind(cmd, session.WriteFlags|session.FlagDryRun)
}

func newStatusCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var f migration.Flags
	cmd := newOperationCommand(client, "status", &f, (*handover.Handover).Status)
	cmd.Short = "Show the consumer groups of a channel, their members and their backlog"
	f.Brokers.Define(cmd.Flags())
	return client.Bind(cmd, session.ReadOnlyFlags)
}

func newLanesCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var f migration.Flags
	cmd := &cobra.Command{
		Use: "lanes", Short: "Create the consumer groups that lanes need, and show them",
		Long: `This command creates the consumer groups of all lanes, as "lane set" does for one. Use it for
subscriptions that are newer than the lane, or if RocketMQ was not available when the lane was
opened. It shows the groups and their members.`,
		Example: "bluegreen mq lanes",
		Args:    usage.ExactArgs(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return client.WithStore(cmd.Context(), func(s *store.Store, conn *connect.Connection) error {
				if err := migration.SyncLaneGroups(cmd.Context(), client, s, conn, &f); err != nil {
					return err
				}
				return migration.WithBrokers(client, s, conn, &f, func(h *handover.Handover) error {
					all, err := h.LaneStatus(cmd.Context())
					if err != nil || g.Out.IsStructured() {
						return g.Out.EncodeIfStructured(append([]handover.LaneStatus{}, all...), err)
					}
					printLaneGroups(g.Out, all)
					return nil
				})
			})
		},
	}
	f.AddBrokerFlags(cmd.Flags())
	f.AddTimeoutFlag(cmd.Flags())
	return client.Bind(cmd, session.WriteFlags|session.FlagDryRun)
}
