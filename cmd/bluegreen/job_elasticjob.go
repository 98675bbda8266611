package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
	"github.com/bluegreen-go/bluegreen/internal/input/text"
	"github.com/bluegreen-go/bluegreen/job/elasticjob"
	"github.com/bluegreen-go/bluegreen/registry/guard"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// elasticjobFlags contains the flags of job elasticjob.
type elasticjobFlags struct {
	service        string
	config         elasticjob.Config
	auth           string
	colors         colorFlags
	release, force bool
}

func (a *app) elasticjobCommand() *cobra.Command {
	var f elasticjobFlags
	cmd := &cobra.Command{
		Use: "elasticjob SERVICE", Short: "Drain the jobs of a Java ElasticJob cluster by the rules, until interrupted",
		Long: `Elasticjob runs next to the Java programs of a service that uses ElasticJob Lite. While the
stage of a colour is below full, it disables the servers of this colour in ZooKeeper, waits
for running shards, and enables the servers afterwards. It reports as one process of each
colour, and prints each change: job, colour, state and reason. At its end it leaves the
servers unchanged; --release enables those that it has disabled.

--blue and --green assign the servers to the colours.`,
		Args: args("SERVICE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			f.service = args[0]
			if err := f.parse(); err != nil {
				return err
			}
			f.config.Logger = slog.New(slog.NewTextHandler(a.streams.Err, nil))
			if f.release {
				return a.releaseElasticjob(cmd.Context(), f)
			}
			return a.drainElasticjob(cmd.Context(), f)
		},
	}
	flags := cmd.Flags()
	flags.StringSliceVar(&f.config.Servers, "zookeeper", nil, "host:port[,host:port] of ZooKeeper; required")
	flags.StringVar(&f.config.Namespace, "zookeeper-namespace", "", "ZooKeeper namespace of the jobs, as in the Java programs; required")
	flags.StringVar(&f.auth, "zookeeper-auth", "", "user:password, or @FILE with it")
	flags.StringSliceVar(&f.colors.blue, "blue", nil, "IP addresses or CIDR ranges of blue servers; the most specific range wins")
	flags.StringSliceVar(&f.colors.green, "green", nil, "the same for green")
	flags.StringSliceVar(&f.config.Jobs, "job", nil, "names of the jobs, such as settle or bill-* (default: all of the namespace)")
	flags.BoolVar(&f.config.AllowNeutral, "allow-neutral", false, "accept servers without a colour; they are never drained")
	flags.BoolVar(&f.config.DisableAll, "disable-all", false, "disable servers even if no other server can run the job")
	flags.DurationVar(&f.config.Window, "window", 10*time.Second, "time without a running shard before a job counts as drained")
	flags.DurationVar(&f.config.RunLimit, "run-limit", 10*time.Minute, "longest duration of a run; longer runs count as stuck")
	flags.DurationVar(&f.config.Assume, "assume", 0, "time after which an unmonitored job counts as drained (default: never)")
	flags.DurationVar(&f.config.Poll, "poll", time.Second, "interval between two checks while a colour is drained")
	flags.BoolVar(&f.release, "release", false, "enable all disabled servers, and end")
	flags.BoolVar(&f.force, "force", false, "with --release: even if the service is in an active channel")
	return cmd
}

// parse checks the flags and completes the configuration.
func (f *elasticjobFlags) parse() error {
	switch {
	case len(f.config.Servers) == 0:
		return usagef("job elasticjob: --zookeeper is missing")
	case f.config.Namespace == "":
		return usagef("job elasticjob: --zookeeper-namespace is missing")
	case f.release:
		f.config.ColorOf = func(string) sdk.Color { return sdk.Neutral } // releases servers of any colour
	case len(f.colors.blue)+len(f.colors.green) == 0:
		return usagef("which half is a server in? want --blue and --green")
	default:
		for _, text := range slices.Concat(f.colors.blue, f.colors.green) {
			if p, err := parsePlace(text); err != nil || p.port != 0 { // ElasticJob has no ports
				return usagef("%q: want ip or CIDR", text)
			}
		}
		colorOf, err := f.colors.parse()
		if err != nil {
			return err
		}
		f.config.ColorOf = func(ip string) sdk.Color { return colorOf(guard.Instance{IP: ip}) }
	}
	for _, p := range f.config.Jobs {
		if _, err := path.Match(p, ""); err != nil {
			return usagef("--job %q: %w", p, err)
		}
	}
	f.config.Digest = f.auth
	if file, ok := strings.CutPrefix(f.auth, "@"); ok {
		digest, err := text.File(file, text.MaxSettings)
		if err != nil {
			return usageError{fmt.Errorf("--zookeeper-auth: %w", err)}
		}
		f.config.Digest = strings.TrimSpace(digest)
	}
	if f.config.Digest != "" && !strings.Contains(f.config.Digest, ":") {
		return usagef("--zookeeper-auth: want user:password")
	}
	return nil
}

// drainElasticjob applies the rules for both colours until ctx ends.
func (a *app) drainElasticjob(ctx context.Context, f elasticjobFlags) (err error) {
	target, err := a.target.resolve()
	if err != nil {
		return err
	}
	d, err := elasticjob.Open(ctx, f.config)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, (&Connection{Close: d.Close}).close()) }()
	log := f.config.Logger
	for _, color := range sdk.Colors {
		client, err := guardClient(target.Nacos, f.service, color, log)
		if err != nil {
			return err
		}
		defer func() { // before the drainer closes, so that the last report is true
			stop, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeLimit)
			defer cancel()
			if err := client.Shutdown(stop); err != nil {
				log.Warn("shutdown", "error", err)
			}
		}()
		if err := d.Follow(client); err != nil {
			return err
		}
	}
	log.Info("following the rules; interrupt to end", "service", f.service, "namespace", f.config.Namespace)
	return a.printVerdicts(ctx, d.Status)
}

// printVerdicts prints the state of each job and colour when it changes.
func (a *app) printVerdicts(ctx context.Context, status func() elasticjob.Status) error {
	reported := map[string]string{}
	every := time.NewTicker(time.Second)
	defer every.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-every.C: // also before the first check: nothing is known yet
		}
		found := status()
		for _, s := range found.Jobs {
			key, now := s.Job+"/"+s.Color.String(), s.String()
			if found.Err != nil {
				now += ": " + view.Line(found.Err)
			}
			if reported[key] == now {
				continue
			}
			reported[key] = now
			if a.machine() {
				if err := a.value(s); err != nil {
					return err
				}
				continue
			}
			a.printf("%s\n", now)
			if warnings := strings.Join(s.Warnings, "; "); reported[s.Job] != warnings { // for both colours
				reported[s.Job] = warnings
				a.printf("%s: warning: %s\n", s.Job, cmp.Or(warnings, "none any more"))
			}
		}
	}
}

// releaseElasticjob enables the servers again that were disabled.
func (a *app) releaseElasticjob(ctx context.Context, f elasticjobFlags) error {
	if !f.force {
		if err := a.withStore(ctx, func(s *store.Store, _ *Connection) error { return released(ctx, s, f.service) }); err != nil {
			return err
		}
	}
	n, err := elasticjob.Release(ctx, f.config)
	if err != nil {
		return err
	}
	if a.machine() {
		return a.value(map[string]int{"enabled": n})
	}
	a.printf("%d servers are enabled again\n", n)
	return nil
}
