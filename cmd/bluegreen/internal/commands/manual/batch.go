package manual

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/batch"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/input/text"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func newBatchCommand(g *session.Globals) *cobra.Command {
	return usage.NewParentCommand("batch", "Restart the processes of a drained colour a few at a time", newBatchNextCommand(g))
}

const batchNextHelp = `This command prints the processes of a drained colour to restart next: first one process of each
service, then 2, 4, 8 … Each line has service, host, address, process id and boot id. With -o
json the output includes the certificate of these processes.

It exits 0 with a batch, 12 when no process is left, 6 if the colour is not certified as
drained, and 4 if fewer processes than --alive would stay. It exits 3 and names the missing
processes while the previous batch is incomplete: each process must be running again, follow the
rules and run the new code. --wait waits for that.

A process runs the new code if it started after the colour was certified and reports --version,
if that is set. --keep names a file that stores the last batch. With it, the command also finds
processes that an autoscaler has started with the old version. Without it, the command prints
processes again until they have restarted. If another person or job takes over, start without
the file.`

func newBatchNextCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var n store.Restart
	var sizes, alive, keep string
	var wait bool
	cmd := &cobra.Command{
		Use: "next CHANNEL COLOUR", Short: "Print the processes to restart next", Long: batchNextHelp,
		Example: "bluegreen batch next checkout blue --keep last.json --wait",
		Args:    usage.ExactArgs("CHANNEL", "COLOUR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			color, err := input.ParseColor(args[1])
			if err != nil {
				return err
			}
			if n.Sizes, err = batch.ParseSizes(sizes); err != nil {
				return exit.Usagef("--%w", err)
			}
			if err := n.Alive.UnmarshalText([]byte(alive)); err != nil {
				return exit.Usagef("--alive: %w", err)
			}
			if n.Warm > 0 && !wait {
				return exit.Usagef("--warm needs --wait: a single check cannot measure how long a process is up")
			}
			if n.After, err = readLastBatch(keep, args[0], color); err != nil {
				return err
			}
			client.ProgressInterval = time.Second
			if !wait {
				client.WaitFlags.Timeout = 0
			}
			return printNextBatch(cmd.Context(), client, args[0], color, n, keep)
		},
	}
	f := cmd.Flags()
	f.StringSliceVar(&n.Services, "service", nil, "only processes of these services (default: all services of the channel)")
	f.StringVar(&sizes, "sizes", "doubling", "batch sizes for each service: doubling, or a list such as 1,5,25%; the last size repeats")
	f.StringVar(&alive, "alive", "0", "processes of each service that must keep running: a number, or a percentage, rounded down")
	f.StringVar(&n.Version, "version", "", "version that processes with the new code report")
	f.DurationVar(&n.Warm, "warm", 0, "minimum uptime of a batch before the next one starts; needs --wait")
	f.StringVar(&keep, "keep", "", "file that stores the last batch")
	f.BoolVar(&wait, "wait", false, "wait until the previous batch is complete")
	f.DurationVar(&client.WaitFlags.Timeout, "timeout", 2*time.Minute, "time limit of the wait")
	f.DurationVar(&client.WaitFlags.PollInterval, "poll", 500*time.Millisecond, "interval between two checks of the processes")
	f.StringSliceVar(&client.WaitFlags.Replicas, "replicas", nil, "required processes: order=2,payment/blue=3 (default: the number at the time the colour was drained)")
	return client.Bind(cmd, session.ReadOnlyFlags)
}

func printNextBatch(ctx context.Context, client *session.Client, channel string, color sdk.Color, n store.Restart, keep string) error {
	return withDeploymentStore(ctx, client, func(s *store.Store) error {
		b, err := s.NextBatch(ctx, channel, color, n)
		if err == nil && len(b.Processes) > 0 {
			err = checkFence(ctx, s, channel)
		}
		if err != nil {
			return err
		}
		if keep != "" {
			text, err := json.MarshalIndent(b, "", "  ")
			if err != nil {
				return err
			}
			if err := os.WriteFile(keep, text, 0o600); err != nil {
				return fmt.Errorf("--keep: %w", err)
			}
		}
		if client.Out.IsStructured() {
			if err := client.Out.Encode(b); err != nil {
				return err
			}
		} else {
			for _, p := range b.Processes {
				client.Out.Printf("%s\n", p)
			}
		}
		if len(b.Processes) == 0 {
			client.Out.Logf("%s: %v: all %s processes have the new code\n", channel, exit.ErrAllRestarted, color)
			return fmt.Errorf("%s/%s: %w", channel, color, exit.ErrAllRestarted)
		}
		return nil
	})
}

// readLastBatch reads the file of --keep. It returns the zero batch if the file does not exist yet.
func readLastBatch(path, channel string, color sdk.Color) (*store.Batch, error) {
	if path == "" {
		return nil, nil
	}
	raw, err := text.ReadBytes(path, text.MaxDataFileSize)
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(raw) == 0 {
		return &store.Batch{}, nil
	}
	b := &store.Batch{}
	if err == nil {
		err = json.Unmarshal(raw, b)
	}
	switch {
	case err != nil:
		return nil, exit.Usagef("--keep %s: %w", path, err)
	case b.Channel != channel || b.Color != color:
		return nil, exit.Usagef("--keep %s: the file belongs to %s/%s; use another file", path, b.Channel, b.Color)
	}
	return b, nil
}
