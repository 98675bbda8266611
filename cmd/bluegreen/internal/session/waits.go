package session

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/system/shell"
)

// WaitFlags contains the flags of the commands that wait for processes. The zero value leaves the
// defaults of the store in force.
type WaitFlags struct {
	Timeout, PollInterval, SettleTime time.Duration
	Replicas                          []string

	clientTimeout, quietPeriod, consumerGracePeriod, abortLimit time.Duration
	force, allowMixedVersions, allowNeutral                     bool
	deadBootIDs                                                 []string
	replicasHook                                                string
	isQuietPeriodSet, isClientTimeoutSet                        bool // the flag is on the command line
}

// defineFlags adds the selected flags to a command. The fields of the others get their defaults.
func (w *WaitFlags) defineFlags(to *pflag.FlagSet, selected Flags) {
	f := pflag.NewFlagSet("", pflag.ContinueOnError)
	f.DurationVar(&w.Timeout, "timeout", 2*time.Minute, "time limit of each wait")
	f.BoolVar(&w.force, "force", false, "continue after a timeout or a failed safety check; the drain certificate records the override")
	f.BoolVar(&w.allowNeutral, "allow-neutral", false, "accept processes without a colour in the channel; they are never drained")
	f.BoolVar(&w.allowMixedVersions, "mixed-versions", false, "accept different versions within a colour, and between the colours at the end of a release")
	f.StringSliceVar(&w.Replicas, "replicas", nil, "required processes per colour: order=2,payment/blue=3 (default 1; after a deployment, the number from before the deployment)")
	f.StringVar(&w.replicasHook, "replicas-hook", "", `shell command that prints lines like order=2, "dead BOOT" or "alive SERVICE HOST"; --replicas overrides it`)
	f.StringSliceVar(&w.deadBootIDs, "dead", nil, "boot ids of processes that are known to be dead")
	f.DurationVar(&w.clientTimeout, "client-timeout", 3*time.Second, "longest request timeout of any caller; if not set, longer timeouts that callers report are used, up to 20s")
	f.DurationVar(&w.SettleTime, "settle", 0, "time for in-flight requests to arrive after a change of the rules (default: client timeout + 1s)")
	f.DurationVar(&w.quietPeriod, "quiet", store.DefaultQuietTime, "how long a colour must start no work before it is certified as drained; the default applies only if some callers may not send reports")
	f.DurationVar(&w.consumerGracePeriod, "linger", 0, "how long a colour continues to consume messages after its share is 0")
	f.DurationVar(&w.abortLimit, "abort-limit", 30*time.Second, "how long aborted code may finish its work")
	f.DurationVar(&w.PollInterval, "poll", 500*time.Millisecond, "interval between two checks of the processes")
	for name, flag := range map[string]Flags{
		"timeout": FlagTimeout, "force": FlagForce, "allow-neutral": FlagAllowNeutral, "mixed-versions": FlagMixedVersions, "replicas": FlagReplicas,
		"replicas-hook": FlagReplicas, "dead": FlagDead, "client-timeout": FlagClientTimeout, "settle": FlagSettle, "quiet": FlagQuiet, "linger": FlagLinger,
		"abort-limit": FlagAbortLimit, "poll": FlagPoll,
	} {
		if selected&flag != 0 {
			usage.MarkWaitFlag(f.Lookup(name))
			to.AddFlag(f.Lookup(name))
		}
	}
}

// storeOptions converts the flags. It runs the command of --replicas-hook once, so that a wrong
// command fails now and not in the middle of a step.
func (w *WaitFlags) storeOptions(ctx context.Context, hookTimeout time.Duration, stderr io.Writer) ([]store.Option, error) {
	if w.PollInterval == 0 {
		return nil, nil // a command without these flags
	}
	replicas, err := parseReplicas(w.Replicas)
	if err != nil {
		return nil, err
	}
	opts := []store.Option{
		store.WithTimeout(w.Timeout), store.WithForce(w.force), store.WithMixedVersions(w.allowMixedVersions), store.WithNeutral(w.allowNeutral),
		store.WithReplicas(replicas), store.WithDead(w.deadBootIDs...), store.WithLinger(w.consumerGracePeriod), store.WithAbortLimit(w.abortLimit), store.WithPoll(w.PollInterval),
	}
	if w.replicasHook != "" {
		readInventory := func(ctx context.Context) (store.Inventory, error) { return w.runReplicasHook(ctx, hookTimeout, stderr) }
		if _, err := readInventory(ctx); err != nil {
			return nil, err
		}
		opts = append(opts, store.WithInventory(readInventory))
	}
	if w.isQuietPeriodSet {
		opts = append(opts, store.WithQuiet(w.quietPeriod))
	}
	if w.isClientTimeoutSet {
		opts = append(opts, store.WithClientTimeout(w.clientTimeout))
	}
	if w.SettleTime > 0 {
		opts = append(opts, store.WithSettle(w.SettleTime))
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
			return nil, exit.Usagef("--replicas %q: want service=number or service/colour=number", item)
		}
		if colored {
			c, err := input.ParseColor(color)
			if err != nil {
				return nil, exit.Usagef("--replicas %q: %w", item, err)
			}
			name += "/" + c.String()
		}
		replicas[name] = int(n)
	}
	return replicas, nil
}

// runReplicasHook runs the command of --replicas-hook to get the expected processes.
func (w *WaitFlags) runReplicasHook(ctx context.Context, timeout time.Duration, stderr io.Writer) (found store.Inventory, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var out bytes.Buffer
	if err := (shell.Command{Line: w.replicasHook, Stdout: &out, Stderr: stderr}).Run(ctx); err != nil {
		return found, fmt.Errorf("--replicas-hook: %w", err)
	}
	if found.Replicas, found.Dead, found.Alive, err = parseInventory(out.String()); err != nil {
		return found, fmt.Errorf("--replicas-hook %q: %w", w.replicasHook, err)
	}
	return found, nil
}

// parseInventory parses lines such as "order=2", "payment/blue=3", "dead BOOT" and "alive SERVICE
// HOST". It adds up several counts of one name, because a colour may consist of several
// deployments.
func parseInventory(text string) (replicas map[string]int, dead []string, alive map[string][]string, err error) {
	replicas, alive = map[string]int{}, map[string][]string{}
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		boot, isDead := strings.CutPrefix(line, "dead ")
		words := strings.Fields(line)
		switch {
		case line == "" || strings.HasPrefix(line, "#"):
		case isDead:
			dead = append(dead, strings.TrimSpace(boot))
		case words[0] == "alive" && len(words) == 3:
			alive[words[1]] = append(alive[words[1]], words[2])
		default:
			one, err := parseReplicas([]string{line})
			if err != nil {
				return nil, nil, nil, fmt.Errorf("line %q: want service/colour=number, \"dead BOOT\" or \"alive SERVICE HOST\"", line)
			}
			for name, n := range one {
				replicas[name] += n
			}
		}
	}
	return replicas, dead, alive, nil
}
