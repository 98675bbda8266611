package manual

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Waits contains the flags of wait.
type waitFlags struct {
	channel, color                string
	waitUntilDrained, shouldWatch bool
}

func newWaitCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var w waitFlags
	cmd := &cobra.Command{
		Use: "wait CHANNEL [COLOUR --drained]", Short: "Wait until all processes have converged, or a colour is drained",
		Long: `This command exits 0 when all processes follow the rules of the channel. With --drained it exits
0 when the colour is certified as drained, and prints the certificate with the report of each
process; you can then restart the colour. Otherwise it exits 3 or 6 and names the processes that
still work. Once a second, it prints what it waits for.

It waits for the operation that drains the colour, and for its certificate. If the colour was
drained by hand and has no valid certificate, the command measures the colour itself. With
--watch it keeps checking, and exits 6 as soon as the colour starts any work.

Channel and colour may be arguments or flags.`,
		Example: "bluegreen wait checkout\nbluegreen wait checkout blue --drained --timeout 10m\nbluegreen wait --drained --channel checkout --color blue -o json",
		Args:    usage.AtMostArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			color, err := w.parse(args)
			if err != nil {
				return err
			}
			client.ProgressInterval = time.Second
			if !w.waitUntilDrained {
				return client.ChangeChannel(cmd.Context(), func(s *store.Store) (store.Doc, error) {
					return s.WaitConverged(cmd.Context(), w.channel, client.WaitFlags.Timeout)
				})
			}
			return awaitDrained(cmd.Context(), client, w.channel, color, w.shouldWatch)
		},
	}
	f := cmd.Flags()
	f.StringVar(&w.channel, "channel", "", "channel to wait for, instead of the argument CHANNEL")
	f.StringVar(&w.color, "color", "", "colour to wait for, instead of the argument COLOUR: blue or green")
	f.BoolVar(&w.waitUntilDrained, "drained", false, "wait until the colour is certified as drained")
	f.BoolVar(&w.shouldWatch, "watch", false, "keep checking until the drain certificate is revoked")
	return client.Bind(cmd, session.FlagBy|session.ConvergeFlags|session.CertifyFlags)
}

// parse combines the arguments with the flags.
func (w *waitFlags) parse(args []string) (sdk.Color, error) {
	for i, flag := range []*string{&w.channel, &w.color} {
		if i >= len(args) {
			break
		}
		if name := []string{"--channel", "--color"}[i]; *flag != "" {
			return 0, exit.Usagef("wait: got both the argument %q and %s %s; give only one", args[i], name, *flag)
		}
		*flag = args[i]
	}
	switch {
	case w.channel == "":
		return 0, exit.Usagef("wait: CHANNEL is missing")
	case w.waitUntilDrained != (w.color != ""):
		return 0, exit.Usagef("wait: --drained and a colour must be given together")
	case w.shouldWatch && !w.waitUntilDrained:
		return 0, exit.Usagef("wait: --watch needs --drained")
	case !w.waitUntilDrained:
		return 0, nil
	}
	return input.ParseColor(w.color)
}

func awaitDrained(ctx context.Context, client *session.Client, channel string, color sdk.Color, watch bool) error {
	return withDeploymentStore(ctx, client, func(s *store.Store) error {
		cert, err := s.WaitDrained(ctx, channel, color)
		if err == nil {
			err = checkFence(ctx, s, channel)
		}
		if err != nil {
			return err
		}
		if err := client.Out.PrintCertificate(cert); err != nil {
			return err
		}
		if !cert.Drained {
			return fmt.Errorf("channel %s, colour %s: a check was overridden with --force: %w", channel, color, store.ErrNotDrained)
		}
		if !watch {
			return nil
		}
		return s.Watch(ctx, channel, color)
	})
}
