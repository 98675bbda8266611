package messages

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/migration"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
)

const replayHelp = `This command counts the messages that the brokers stored in a span of time, and that the
consumer groups of a channel have consumed. With --yes it delivers each one again, to the base group
or the coloured group that owns it. Other consumers of the topic do not get it. With --dead-letters
it takes the messages that became dead letters in that time instead.

Brokers do not record when a message was consumed. So a backlog from before the span is left out,
even if it was consumed in the span. To include it, set --since to the time when the backlog began.

The messages arrive as retries, next to new ones, also in an ordered group. Each call with --yes
delivers them once more. Without --since, the span is that of the channel's last release; for dead
letters it lasts until now.`

// replayArgs contains the arguments of mq replay.
type replayArgs struct {
	target                     handover.Target
	since, until               string
	isDeadLetters, isConfirmed bool
}

func newReplayCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var f migration.Flags
	var a replayArgs
	cmd := &cobra.Command{
		Use: "replay CHANNEL", Short: "Deliver dead letters, or the messages of a span of time, again", Long: replayHelp,
		Example: "bluegreen mq replay checkout --dead-letters\nbluegreen mq replay checkout --consumer-group stock --since 2h --until 30m --yes",
		Args:    usage.ExactArgs("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			a.target.Channel = args[0]
			client.RequireServices("service", a.target.Services...)
			return client.WithStore(cmd.Context(), func(s *store.Store, conn *connect.Connection) error {
				span, err := a.readSpan(cmd.Context(), s, time.Now())
				if err != nil {
					return err
				}
				return migration.WithBrokers(client, s, conn, &f, func(h *handover.Handover) error { return a.replay(cmd.Context(), client.Out, h, span) })
			})
		},
	}
	addTargetFlags(cmd, &a.target)
	cmd.Flags().BoolVar(&a.isDeadLetters, "dead-letters", false, "take the dead letters instead of all messages")
	cmd.Flags().StringVar(&a.since, "since", "", "begin of the span: a time, or a duration before now")
	cmd.Flags().StringVar(&a.until, "until", "", "end of the span: a time, or a duration before now")
	cmd.Flags().BoolVar(&a.isConfirmed, "yes", false, "deliver the messages; without it they are only counted")
	f.AddBrokerFlags(cmd.Flags())
	return client.Bind(cmd, session.ReadOnlyFlags)
}

// readSpan returns the span of the flags, completed from the last release.
func (a *replayArgs) readSpan(ctx context.Context, s *store.Store, now time.Time) (span handover.Span, err error) {
	span = handover.Span{Until: now, IsDeadLetters: a.isDeadLetters}
	if a.since == "" {
		rec, err := release.NewRunner(s).Get(ctx, a.target.Channel)
		if errors.Is(err, record.ErrNoRelease) {
			return span, exit.Usagef("--since is missing, and channel %s has had no release with a plan", a.target.Channel)
		} else if err != nil {
			return span, err
		}
		if span.Since = rec.Summary().Began; rec.State.Over() && !a.isDeadLetters {
			span.Until = rec.Summary().Ended
		}
	}
	if err = cmp.Or(input.ParseTimeFlag("since", a.since, now, &span.Since), input.ParseTimeFlag("until", a.until, now, &span.Until)); err == nil && !span.Since.Before(span.Until) {
		err = exit.Usagef("the span begins at %s and ends at %s; --since must be before --until", message.Stamp(span.Since), message.Stamp(span.Until))
	}
	return span, err
}

// replay prints the counts, and then delivers the messages if the operator has confirmed it.
func (a *replayArgs) replay(ctx context.Context, out *printer.Printer, h *handover.Handover, span handover.Span) error {
	all, err := h.FindReplays(ctx, a.target, span)
	if err != nil {
		return err
	}
	rows, total := [][]string{{"SERVICE", "GROUP", "TOPIC", "MESSAGES", "LEFT OUT BECAUSE"}}, 0
	for _, r := range all {
		rows, total = append(rows, []string{r.Service, r.Group, r.Topic, strconv.Itoa(r.Messages), printer.DashIfEmpty(r.Omitted)}), total+r.Messages
	}
	if !out.IsStructured() {
		out.Printf("from %s to %s\n", message.Stamp(span.Since), message.Stamp(span.Until))
		printer.WriteTable(out.Stdout, rows)
	}
	if !span.IsDeadLetters {
		out.Logf("left out: messages that were stored before %s, even if they were consumed later; if the groups had a backlog then, set an earlier --since\n", message.Stamp(span.Since))
	}
	for i := 0; i < len(all) && a.isConfirmed; i++ {
		if err := h.Replay(ctx, &all[i]); err != nil {
			return err
		}
		if r := all[i]; r.Delivered > 0 {
			out.Logf("group %s, topic %s: delivered %d messages again\n", r.Group, r.Topic, r.Delivered)
		}
	}
	if total > 0 && !a.isConfirmed {
		out.Logf("nothing was delivered; add --yes to deliver these %d messages again\n", total)
	}
	return out.EncodeIfStructured(all, nil)
}
