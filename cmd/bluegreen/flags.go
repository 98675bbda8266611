package main

import (
	"context"
	"io"
	"math"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// waitFlags contains the flags of the commands that wait for processes.
type waitFlags struct {
	timeout, settle, clientTimeout, quiet, linger, abort, poll time.Duration
	force, mixed, neutral                                      bool
	replicas, dead                                             []string
	replicasHook                                               string
	quietFixed, clientTimeoutFixed                             bool // the flag is set
}

// add adds the flags to a command.
func (w *waitFlags) add(cmd *cobra.Command) *cobra.Command {
	f := cmd.Flags()
	f.DurationVar(&w.timeout, "timeout", 2*time.Minute, "time limit of each wait")
	f.BoolVar(&w.force, "force", false, "continue when a wait exceeds its limit; the certificate records it")
	f.BoolVar(&w.neutral, "allow-neutral", false, "accept processes without a colour in the channel; they are never drained")
	f.BoolVar(&w.mixed, "mixed-versions", false, "accept different versions within a colour, and at the end of a release between the colours")
	f.StringSliceVar(&w.replicas, "replicas", nil, "required processes of each colour: order=2,payment/blue=3 (default 1; for a deployment as many as were certified)")
	f.StringVar(&w.replicasHook, "replicas-hook", "", `shell command that prints such entries, one a line, and "dead BOOT" or "alive SERVICE HOST"; --replicas wins`)
	f.StringSliceVar(&w.dead, "dead", nil, "boot ids of processes that are known to be dead")
	f.DurationVar(&w.clientTimeout, "client-timeout", 3*time.Second, "longest timeout of callers; without the flag, longer ones that they report count too, up to 20s")
	f.DurationVar(&w.settle, "settle", 0, "pause between the two checks that nothing is in flight (default: client timeout + 1s)")
	f.DurationVar(&w.quiet, "quiet", store.DefaultQuiet, "time without any new work before a colour is certified; without the flag only where callers may not report")
	f.DurationVar(&w.linger, "linger", 0, "how long a colour without a share continues to consume messages")
	f.DurationVar(&w.abort, "abort-limit", 30*time.Second, "how long an abort waits for in-flight requests")
	f.DurationVar(&w.poll, "poll", 500*time.Millisecond, "interval between two checks of the processes")
	return cmd
}

func (w *waitFlags) options(ctx context.Context, limit time.Duration, diag io.Writer) ([]store.Option, error) {
	if w.poll == 0 {
		return nil, nil // a command without these flags
	}
	replicas, err := parseReplicas(w.replicas)
	if err != nil {
		return nil, err
	}
	opts := []store.Option{
		store.WithTimeout(w.timeout), store.WithForce(w.force), store.WithMixedVersions(w.mixed), store.WithNeutral(w.neutral), store.WithReplicas(replicas),
		store.WithDead(w.dead...), store.WithLinger(w.linger),
		store.WithAbortLimit(w.abort), store.WithPoll(w.poll),
	}
	if w.replicasHook != "" {
		ask := func(ctx context.Context) (store.Inventory, error) { return w.inventory(ctx, limit, diag) }
		if _, err := ask(ctx); err != nil { // a wrong command must fail now, not in the middle of a step
			return nil, err
		}
		opts = append(opts, store.WithInventory(ask))
	}
	if w.quietFixed {
		opts = append(opts, store.WithQuiet(w.quiet))
	}
	if w.clientTimeoutFixed {
		opts = append(opts, store.WithClientTimeout(w.clientTimeout))
	}
	if w.settle > 0 {
		opts = append(opts, store.WithSettle(w.settle))
	}
	return opts, nil
}

// parseReplicas parses items such as order=2 and payment/blue=3.
func parseReplicas(items []string) (map[string]int, error) {
	replicas := map[string]int{}
	for _, item := range items {
		name, count, _ := strings.Cut(item, "=")
		service, color, colored := strings.Cut(name, "/")
		name = strings.TrimSpace(service)
		n, err := value.Whole(count)
		if err != nil || n < 0 || n > math.MaxInt32 || name == "" {
			return nil, usagef("--replicas %q: want service=number or service/colour=number", item)
		}
		if colored {
			c, err := parseColor(color)
			if err != nil {
				return nil, usagef("--replicas %q: %w", item, err)
			}
			name += "/" + c.String()
		}
		replicas[name] = int(n)
	}
	return replicas, nil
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
		return share, usagef("want both shares: blue=1 green=99, or 1:99")
	}
	seen := map[sdk.Color]bool{}
	for _, item := range items {
		name, text, _ := strings.Cut(item, "=")
		color, err := parseColor(name)
		if err != nil {
			return share, err
		}
		n, err := value.Whole(text)
		if err != nil {
			return share, usagef("share of %s: %w; shares are relative: blue=1 green=199 gives blue 0.5 %%", color, err)
		}
		if n < 0 || n > math.MaxInt32 || seen[color] {
			return share, usagef("share %q: want each colour once with a number", item)
		}
		seen[color] = true
		share = share.With(color, int(n))
	}
	return share, nil
}
